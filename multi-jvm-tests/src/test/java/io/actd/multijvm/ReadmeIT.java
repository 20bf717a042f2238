package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.multijvm.client.Await;
import io.actd.testkit.LogLines;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Types the README's commands into a shell, unchanged and on the default ports. Each must succeed and print the text after its {@code #
 * prints:} comment. A command that runs "until Ctrl-C" is started in the background, and must become ready to serve clients.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReadmeIT {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private Process shell;
    private Writer input;
    private BufferedReader output;

    @BeforeEach
    void startShell() throws IOException {
        assumeTrue(portsAreFree(), "a default port that the README uses is in use");
        Files.createSymbolicLink(directory.resolve("bin"), ROOT.resolve("bin"));
        shell = new ProcessBuilder("sh")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        input = shell.outputWriter();
        output = shell.inputReader();
    }

    @AfterEach
    void stopProcesses() throws IOException {
        if (shell == null) return;
        shell.descendants().toList().forEach(ProcessHandle::destroyForcibly);
        Await.until("all members have exited", TIMEOUT, ReadmeIT::portsAreFree);
        shell.destroyForcibly();
        Files.delete(directory.resolve("bin"));
    }

    @Test
    void memberSection_works() throws IOException {
        runSection("Run a member");
    }

    @Test
    @Tag("slow")
    void clusterSection_works() throws IOException {
        run("export ETCD_ELECTION_TIMEOUT=3000"); // a leadership transfer must finish within it
        runSection("Run a cluster");
        String members = run("bin/actdctl member list");
        assertTrue(members.contains("started, m4"), members);
    }

    private void runSection(String title) throws IOException {
        String section = Files.readString(ROOT.resolve("README.md"))
                .split("\n## " + title + "\n")[1]
                .split("\n## ")[0];
        List<String> commands = Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(section)
                .results()
                .flatMap(block -> block.group(1).replace("\\\n", "").lines())
                .toList();
        assertFalse(commands.isEmpty());
        for (String line : commands) {
            String[] commandAndComment = line.split(" +# ", 2);
            String command = commandAndComment[0];
            String comment = commandAndComment.length > 1 ? commandAndComment[1] : "";
            if (comment.contains("until Ctrl-C")) {
                Path log = Files.createTempFile(directory, "server", ".log");
                run(command + " >" + log + " 2>&1 &");
                LogLines.of(log).await("ready to serve client requests", TIMEOUT);
            } else {
                String printed = run(command);
                if (comment.startsWith("prints: ")) {
                    assertTrue(printed.contains(comment.substring("prints: ".length())), command + "\n" + printed);
                }
            }
        }
    }

    /** Returns the output of a command that must exit with status 0. */
    private String run(String command) throws IOException {
        input.write("{ " + command + "\n} </dev/null; printf '\\nstatus=%s\\n' $?\n");
        input.flush();
        var printed = new StringBuilder();
        String line;
        while ((line = output.readLine()) != null && !line.startsWith("status="))
            printed.append(line).append('\n');
        assertEquals("status=0", line, command + "\n" + printed);
        return printed.toString();
    }

    private static boolean portsAreFree() {
        try {
            for (int port : new int[] {2379, 2380, 2381, 2382, 22379, 22380, 32379, 32380}) {
                new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
            }
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }
}
