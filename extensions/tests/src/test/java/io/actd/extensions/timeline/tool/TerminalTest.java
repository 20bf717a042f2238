package io.actd.extensions.timeline.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.cli.actdctl.Actdctl;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.node.Actd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs {@code actdctl top} in a pseudo-terminal of 5 rows and 60 columns, which util-linux's {@code script} provides.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class TerminalTest {
    private static final String CLEAR = "\u001b[H\u001b[J";
    private static final String MAIN_SCREEN = "\u001b[?1049l";

    private static Actd server;
    private Process terminal;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        assumeTrue(
                System.getProperty("os.name").equals("Linux") && Files.isExecutable(Path.of("/usr/bin/script")),
                "needs script from util-linux");
        server = TestServer.start(data.resolve("member"));
        var tool = new ActdctlRunner(server.clientUrls().getFirst());
        for (int i = 0; i < 8; i++) tool.run("put", i + "x".repeat(80) + "/key", "v");
    }

    @AfterAll
    static void stop() {
        if (server != null) server.close();
    }

    @AfterEach
    void stopTerminal() {
        terminal.descendants().forEach(ProcessHandle::destroyForcibly);
        terminal.destroyForcibly();
    }

    private void top(String flags) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java");
        var session = "trap : INT; stty rows 5 cols 60; mode=$(stty -g); '" + java
                + "' -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dactd.screen=true " + Actdctl.class.getName() + " top "
                + flags + "; status=$?; [ $mode = $(stty -g) ] && echo restored, status $status";
        // A test run in the background ignores SIGINT, and its child processes would inherit that.
        var builder = new ProcessBuilder("env", "--default-signal=INT", "/usr/bin/script", "-qc", session, "/dev/null");
        builder.redirectErrorStream(true);
        builder.environment().put("SHELL", "/bin/sh");
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        terminal = builder.start();
    }

    /** Returns the output up to the next occurrence of {@code end}. */
    private String readUntil(String end) throws IOException {
        var text = new StringBuilder();
        while (text.indexOf(end) < 0) {
            int next = terminal.inputReader().read();
            assertTrue(next >= 0, text::toString);
            text.append((char) next);
        }
        return text.substring(0, text.length() - end.length());
    }

    @ParameterizedTest
    @CsvSource({"113,0", "3,130"}) // q and Ctrl-C
    void top_fitsTheScreenAndRestoresIt(int key, int status) throws Exception {
        top("--interval 100ms --endpoints " + server.clientUrls().getFirst());
        readUntil("KEYS");
        readUntil(CLEAR);
        var rows = List.of(readUntil(CLEAR).split("\r\n", -1));
        assertEquals(5, rows.size(), rows::toString);
        assertTrue(rows.getFirst().startsWith("revision 9, 8 keys"), rows::toString);
        assertEquals(60, rows.getLast().length());

        terminal.getOutputStream().write(key);
        terminal.getOutputStream().flush();
        readUntil(MAIN_SCREEN);
        readUntil("restored, status " + status);
    }

    @Test
    void failedTop_printsTheErrorOnTheRestoredScreen() throws Exception {
        top("--endpoints 127.0.0.1:1 --dial-timeout 1ms");
        readUntil(MAIN_SCREEN);
        readUntil("Error: cannot reach");
        readUntil("restored, status 1");
    }
}
