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
    private static final Round ROUND = new Round(7, List.of(Round.FAILOVER), 1);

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
        processes = new RealProcesses(project);
    }

    private void script(String lines) throws IOException {
        var file = module.resolve("failover");
        Files.writeString(file, "#!/bin/sh\n" + lines);
        assertTrue(file.toFile().setExecutable(true));
    }

    private String page() throws IOException {
        return Files.readString(project.resolve("docs/design/test-results.md"));
    }

    @Test
    void whatARoundCounted_isAdded_andNothingFromBefore() throws IOException {
        script("printf 'runs\\t3\\nkilled\\t1\\nruns\\t2\\n' >>multi-jvm-tests/target/counts\n");
        assertTrue(processes.play(ROUND));
        assertEquals("| runs | 1 | 6 |\n| killed |  | 1 |\n", page());
        assertFalse(Files.exists(module.resolve("target/soak/7")));
    }

    @Test
    void failedRound_isCounted_andKeepsWhatItSaid() throws IOException {
        script("echo alas\nprintf 'runs\\t3\\nfailed runs\\t2\\n' >>multi-jvm-tests/target/counts\nexit 1\n");
        assertFalse(processes.play(ROUND));
        assertEquals("| runs | 1 | 4 |\n| failed runs |  | 2 |\n", page());
        assertEquals("alas\n", Files.readString(module.resolve("target/soak/7/output.log")));
    }

    @Test
    void roundThatDiesWithoutAWord_isAFailure() throws IOException {
        script("kill -9 $$\n");
        assertFalse(processes.play(ROUND));
        assertCountedAsFailed();
    }

    @Test
    @Tag("soak")
    void roundWithoutEnd_isAFailure_andGoneWhenTheNextOneBegins() throws IOException {
        script("exec 2>/dev/null\ntrap 'sleep 1; echo gone; exit' TERM\nwhile true; do sleep 0.1; done\n");
        assertFalse(new RealProcesses(project, Duration.ofSeconds(5)).play(ROUND));
        assertCountedAsFailed();
        assertEquals("gone\n", Files.readString(module.resolve("target/soak/7/output.log")));
    }

    private void assertCountedAsFailed() throws IOException {
        assertEquals("| runs | 1 | 1 |\n| failed runs |  | 1 |\n", page());
    }

    @Test
    void reportsOfEarlierRounds_areGone() throws IOException {
        script("exit 1\n");
        var reports = Files.createDirectories(module.resolve("target/failsafe-reports"));
        var old = Files.writeString(reports.resolve("TEST-io.actd.multijvm.failover.xml"), "<testsuite/>");
        var other = Files.writeString(reports.resolve("TEST-io.actd.multijvm.OtherIT.xml"), "<testsuite/>");
        assertFalse(processes.play(ROUND));
        assertFalse(Files.exists(old));
        assertTrue(Files.exists(other));
    }

    @Test
    void stories_areAllThereAre() throws IOException {
        var all = new RealProcesses(Path.of("../..")).stories();
        assertTrue(
                all.containsAll(List.of("JetcdIT", "WalCorruptionIT", Round.FAILOVER, "LeaderKilledIT", "PowerLostIT")),
                all.toString());
    }
}
