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
import java.util.List;
import java.util.regex.Pattern;

/**
 * Types the README's commands into a shell, unchanged and on the default ports. Each must succeed and print the text
 * after its {@code # prints:} comment. A command that runs "until Ctrl-C" is started in the background, and must become
 * ready to serve clients.
 */
final class ReadmeShell implements AutoCloseable {
    private final Path readme;
    private final Path directory;
    private final Process shell;
    private final Writer input;
    private final BufferedReader output;
    private int servers;

    /** Runs a command that starts a shell in the directory. Skips the test if a port is in use. */
    ReadmeShell(Path readme, Path directory, List<String> command) throws IOException {
        assumeTrue(portsAreFree(), "a default port that the README uses is in use");
        this.readme = readme;
        this.directory = directory;
        shell = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        input = shell.outputWriter();
        output = shell.inputReader();
    }

    /** Leaves the member running, as {@code $!}. */
    void runMemberAndConsole() throws IOException {
        runSection("Run a member");
        String page = run("curl -fsS http://127.0.0.1:2379/ui/");
        assertTrue(page.contains("<title>actd"), page);
    }

    void runCluster() throws IOException {
        run("export ETCD_ELECTION_TIMEOUT=3000"); // a leadership transfer must finish within it
        runSection("Run a cluster");
        String members = run("bin/actdctl member list");
        assertTrue(members.contains("started, m4"), members);
    }

    private void runSection(String title) throws IOException {
        String section =
                Files.readString(readme).split("\n## " + title + "\n")[1].split("\n## ")[0];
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
                start(command);
            } else {
                String printed = run(command);
                if (comment.startsWith("prints: ")) {
                    assertTrue(printed.contains(comment.substring("prints: ".length())), command + "\n" + printed);
                }
            }
        }
    }

    /** Starts a command in the background, as {@code $!}, and waits until it serves clients. */
    void start(String command) throws IOException {
        String log = "server-" + ++servers + ".log";
        run(command + " >" + log + " 2>&1 &");
        LogLines.of(directory.resolve(log)).await("ready to serve client requests", Await.TIMEOUT);
    }

    /** Returns the output of a command that must exit with status 0. */
    String run(String command) throws IOException {
        input.write("{ " + command + "\n} </dev/null; printf '\\nstatus=%s\\n' $?\n");
        input.flush();
        var printed = new StringBuilder();
        String line;
        while ((line = output.readLine()) != null && !line.startsWith("status=")) {
            printed.append(line).append('\n');
        }
        assertEquals("status=0", line, command + "\n" + printed);
        return printed.toString();
    }

    /** Kills the shell and all that it has started. */
    @Override
    public void close() {
        shell.descendants().toList().forEach(ProcessHandle::destroyForcibly);
        Await.until("all members have exited", ReadmeShell::portsAreFree);
        shell.destroyForcibly().onExit().join();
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
