package io.actd.simulation.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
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
    void projectPage_hasRunsRow() throws IOException {
        Files.createDirectories(project.resolve("docs/design"));
        Files.copy(Path.of("../../docs/design/test-results.md"), project.resolve("docs/design/test-results.md"));
        var before = page();
        new SoakReport(project).add(SoakReport.Environment.SIMULATED, Map.of(SoakReport.RUNS, 1L), "none");
        assertNotEquals(rows(before), rows(page()));
        assertEquals(before.lines().count(), page().lines().count());
    }

    private static List<String> rows(String page) {
        return page.lines().filter(line -> line.startsWith("| runs |")).toList();
    }
}
