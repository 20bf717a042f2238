package io.actd.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TimeLimitTest {
    private static final String DEADLINES = "node=10,io.actd.node.tls=20";

    @Test
    void listedPackage_hasItsOwnDeadline() {
        assertEquals(Optional.of(Instant.ofEpochSecond(20)), TimeLimit.deadline(DEADLINES, "io.actd.node.tls", "node"));
        assertEquals(Optional.of(Instant.ofEpochSecond(10)), TimeLimit.deadline(DEADLINES, "io.actd.node.log", "node"));
    }

    @Test
    void unlistedModule_hasNoDeadline() {
        assertEquals(Optional.empty(), TimeLimit.deadline(DEADLINES, "io.actd.raft", "raft"));
    }
}
