package io.actd.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TimeLimitTest {
    private static final String DEADLINES = "node=10,java.time=20,java.time.Instant=30";

    @Test
    void severalNamesMatch_theMostSpecificCounts() {
        assertEquals(Optional.of(Instant.ofEpochSecond(30)), TimeLimit.deadline(DEADLINES, Instant.class, "node"));
        assertEquals(Optional.of(Instant.ofEpochSecond(20)), TimeLimit.deadline(DEADLINES, Duration.class, "node"));
        assertEquals(Optional.of(Instant.ofEpochSecond(10)), TimeLimit.deadline(DEADLINES, String.class, "node"));
    }

    @Test
    void unlistedModule_hasNoDeadline() {
        assertEquals(Optional.empty(), TimeLimit.deadline(DEADLINES, String.class, "raft"));
    }
}
