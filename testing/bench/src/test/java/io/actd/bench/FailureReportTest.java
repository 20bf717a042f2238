package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailureReportTest {
    @TempDir
    Path root;

    @Test
    void separateRuns_markWorseCellsAndSumAllRowsExceptSilence() throws IOException {
        var file = Files.createDirectories(root.resolve("testing/bench")).resolve("RESULTS.md");
        Files.writeString(
                file,
                Stream.of("summary", "calls", "pauses", "watches", "locks")
                        .map(name -> "<!-- failures-%s -->\n<!-- /failures-%s -->\n".formatted(name, name))
                        .collect(Collectors.joining()));

        publish("silent-leader", 42, 40);
        publish("slow-leader", 3, 0);
        publish("killed-leader", 2, 100);

        assertEquals(
                List.of("42 / 40", "3 / 0 **worse**", "2 / 100"),
                new ResultsFile(root, false).table("failures-calls").column("Go"));
        var text = Files.readString(file);
        assertTrue(
                text.contains("5 calls on actd and 100 on etcd, a ratio of **0.050**.\nactd is worse in 2 of"), text);
    }

    private void publish(String name, int ourFailures, int theirFailures) throws IOException {
        var row = FailureRow.select(Pattern.compile(name)).getFirst();
        var report = new FailureReport("etcd", new PrintStream(OutputStream.nullOutputStream()));
        report.add(row, "actd", outcome(ourFailures));
        report.add(row, "etcd", outcome(theirFailures));
        report.write(root, true);
    }

    private static Outcome outcome(int failures) {
        var calls = Collections.nCopies(failures, new Outcome.Loss(1, "timeout"));
        var clients = Stream.of(ClientUnderTest.Kind.GO, ClientUnderTest.Kind.GO_FAULTY)
                .map(kind -> new Outcome.OfClient(kind, 0, calls, List.of(), List.of()));
        return new Outcome(clients.toList(), 0, 0);
    }
}
