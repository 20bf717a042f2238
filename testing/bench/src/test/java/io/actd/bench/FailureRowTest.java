package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class FailureRowTest {
    @Test
    void selectedFaults_hitBothRolesExceptFlapping() {
        assertEquals(
                List.of("send-only-follower", "send-only-leader", "flapping-follower"),
                FailureRow.select(Pattern.compile("flapping|send-only")).stream()
                        .map(FailureRow::name)
                        .toList());
    }

    @Test
    void allRows_areThoseOfThePublishedResults() throws IOException {
        var published = new ResultsFile(Path.of("../.."), false).table("failures-calls");

        assertEquals(
                Set.copyOf(published.column("fault")),
                FailureRow.select(Pattern.compile("")).stream()
                        .map(FailureRow::name)
                        .collect(Collectors.toSet()));
    }
}
