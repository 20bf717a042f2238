package io.actd.simulation.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SoakReportTest {
    private static final String PAGE = """
            # Title
            | | simulated | real processes |
            |---|--:|--:|
            | runs | 1 200 | 7 |
            | killed |  | 7 |

            Last run: %s
            behind
            """;

    @TempDir
    Path project;

    private String page() throws IOException {
        return Files.readString(project.resolve("docs/design/test-results.md"));
    }

    @Test
    void run_addsCountsAndKeepsOtherText() throws IOException {
        Files.createDirectories(project.resolve("docs/design"));
        Files.writeString(project.resolve("docs/design/test-results.md"), PAGE.formatted("never"));
        new SoakReport(project).add(SoakReport.Environment.REAL_PROCESSES, Map.of("runs", 2L, "paused", 1L), "seed 9");
        var last = page().lines()
                .filter(line -> line.startsWith("Last run: "))
                .findFirst()
                .orElseThrow();
        assertTrue(last.endsWith("seed 9."), last);
        var expected = PAGE.replace("| 7 |\n| killed |  | 7 |\n", "| 9 |\n| killed |  | 7 |\n| paused |  | 1 |\n");
        assertEquals(expected.formatted(last.substring("Last run: ".length())), page());
    }

    @Test
    void projectPageOfAnotherCommit_startsFromZero() throws IOException {
        Files.createDirectories(project.resolve("docs/design"));
        Files.copy(Path.of("../../docs/design/test-results.md"), project.resolve("docs/design/test-results.md"));

        new SoakReport(project).add(SoakReport.Environment.SIMULATED, Map.of(SoakReport.RUNS, 1L), "none");
        assertTrue(page().contains("--:|\n| runs | 1 |  |\n| failed runs | 0 | 0 |\n\nLast run: "), page());
    }

    @Test
    void laterCommit_keepsTheCountsOnlyIfItChangesNoSource() throws IOException {
        Files.createDirectories(project.resolve("docs/design"));
        git("init");
        var tested = commit("docs/design/test-results.md", PAGE.formatted("2026-01-01, commit 0000000, seed 1."));
        assertEquals(1, addRun(new SoakReport(project)));

        commit("README.md", "text");
        var running = new SoakReport(project);
        assertEquals(2, addRun(running));
        assertTrue(page().contains("commit " + tested + ","), page());

        var changed = commit("A.java", "code");
        assertThrows(IllegalStateException.class, () -> addRun(running));
        assertEquals(1, addRun(new SoakReport(project)));

        Files.writeString(project.resolve("B.java"), "code");
        assertEquals(1, addRun(new SoakReport(project)));
        assertTrue(page().contains("commit " + changed + "-dirty,"), page());
    }

    private static long addRun(SoakReport report) throws IOException {
        report.add(SoakReport.Environment.SIMULATED, Map.of(SoakReport.RUNS, 1L), "seed 1");
        return report.total(SoakReport.Environment.SIMULATED, SoakReport.RUNS);
    }

    private String commit(String file, String text) throws IOException {
        Files.writeString(project.resolve(file), text);
        git("add .");
        git("-c user.name=test -c user.email=test@example.com commit --no-gpg-sign --no-verify -m test");
        return git("rev-parse --short HEAD");
    }

    private String git(String arguments) throws IOException {
        return new Checkout(project).git(List.of(arguments.split(" "))).orElseThrow();
    }
}
