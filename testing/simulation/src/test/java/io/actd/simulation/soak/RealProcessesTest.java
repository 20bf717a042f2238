package io.actd.simulation.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses a project whose only command is a script that writes counts or fails. */
class RealProcessesTest {
    private static final Round ROUND = new Round(7, List.of("SomeIT"), 1);

    @TempDir
    Path project;

    private Path module;
    private RealProcesses processes;

    @BeforeEach
    void makeProject() throws IOException {
        module = project.resolve("multi-jvm-tests");
        Files.createDirectories(project.resolve("docs/design"));
        Files.createDirectories(module.resolve("target"));
        Files.writeString(project.resolve("docs/design/test-results.md"), "| runs | 1 | 1 |\n");
        Files.writeString(module.resolve("target/counts"), "runs\t100\n");
        processes = new RealProcesses(project, new SoakReport(project), "./mvn", Duration.ofMinutes(5));
    }

    private void writeScript(String lines) throws IOException {
        var file = project.resolve("mvn");
        Files.writeString(file, "#!/bin/sh\n" + lines);
        assertTrue(file.toFile().setExecutable(true));
    }

    private String page() throws IOException {
        return Files.readString(project.resolve("docs/design/test-results.md"));
    }

    @Test
    void successfulRound_addsOnlyItsOwnCounts() throws IOException {
        writeScript("printf 'runs\\t3\\nkilled\\t1\\nruns\\t2\\n' >>multi-jvm-tests/target/counts\n");
        assertTrue(processes.run(ROUND));
        assertEquals("| runs | 1 | 6 |\n| killed |  | 1 |\n", page());
        assertFalse(Files.exists(module.resolve("target/soak/7")));
    }

    @Test
    void failedRound_isCountedAndKeepsOutput() throws IOException {
        writeScript("echo alas\nprintf 'runs\\t3\\nfailed runs\\t2\\n' >>multi-jvm-tests/target/counts\nexit 1\n");
        assertFalse(processes.run(ROUND));
        assertEquals("| runs | 1 | 4 |\n| failed runs | 0 | 2 |\n", page());
        assertEquals("alas\n", Files.readString(module.resolve("target/soak/7/output.log")));
    }

    @Test
    void roundKilledWithoutCounts_countsAsFailed() throws IOException {
        writeScript("kill -9 $$\n");
        assertFalse(processes.run(ROUND));
        assertCountedAsFailed();
    }

    @Test
    @Tag("soak")
    void roundTimesOut_isTerminatedAndCountsAsFailed() throws IOException {
        writeScript("exec 2>/dev/null\ntrap 'sleep 1; echo gone; exit' TERM\nwhile true; do sleep 0.1; done\n");
        assertFalse(new RealProcesses(project, new SoakReport(project), "./mvn", Duration.ofSeconds(5)).run(ROUND));
        assertCountedAsFailed();
        assertEquals("gone\n", Files.readString(module.resolve("target/soak/7/output.log")));
    }

    private void assertCountedAsFailed() throws IOException {
        assertEquals("| runs | 1 | 1 |\n| failed runs | 0 | 1 |\n", page());
    }

    @Test
    void roundStarts_deletesStaleReportsOfItsTests() throws IOException {
        writeScript("exit 1\n");
        var reports = Files.createDirectories(module.resolve("target/failsafe-reports"));
        var old = Files.writeString(reports.resolve("TEST-io.actd.multijvm.SomeIT.xml"), "<testsuite/>");
        var other = Files.writeString(reports.resolve("TEST-io.actd.multijvm.OtherIT.xml"), "<testsuite/>");
        assertFalse(processes.run(ROUND));
        assertFalse(Files.exists(old));
        assertTrue(Files.exists(other));
    }

    @Test
    void testNames_includeSoakTests() throws IOException {
        var all = new RealProcesses(Path.of("../.."), new SoakReport(project)).testNames();
        assertTrue(
                all.containsAll(List.of("JetcdIT", "WalCorruptionIT", "LeaderKilledIT", "PowerLostIT")),
                all.toString());
    }

    @Test
    void totalOfKills_continuesFromTheReport() throws IOException {
        writeScript("printf 'killed\\t40\\n' >>multi-jvm-tests/target/counts\n");
        assertTrue(processes.killUntil(50, 1));
        assertEquals(80, processes.kills());
        assertTrue(processes.killUntil(100, 3));
        assertEquals(120, processes.kills());
    }

    @Test
    void roundWithoutKills_endsTheRun() throws IOException {
        writeScript("exit 1\n");
        assertFalse(processes.killUntil(50, 1));
        assertCountedAsFailed();
    }
}
