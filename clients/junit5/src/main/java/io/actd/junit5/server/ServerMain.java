package io.actd.junit5.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.actd.node.server.StartupException;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;

/**
 * Runs an {@link EmbeddedServer} as a process, which the test controls through a connection on loopback. Unlike the
 * client API, that connection needs neither a quorum nor credentials.
 *
 * <p>Each command is a line: {@code status} or {@code advance NANOSECONDS}. The response is the member's status after
 * the command.
 */
final class ServerMain {
    private ServerMain() {}

    /** Takes the port at which the test listens, and then the member's flags as {@code --name=value}. */
    public static void main(String[] args) throws IOException, StartupException {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1); // the member's threads would keep the JVM alive
        });
        var flags = new LinkedHashMap<String, String>();
        for (int i = 1; i < args.length; i++) {
            var flag = args[i].substring("--".length()).split("=", 2);
            flags.put(flag[0], flag[1]);
        }
        // It stays open until the exit, so that a failure is in the log before the test notices it.
        var control = new Socket("127.0.0.1", Integer.parseInt(args[0]));
        var server = new EmbeddedServer(flags, System.getProperty("actd.log"));
        Runtime.getRuntime().addShutdownHook(new Thread(server::close, "actd-stop"));
        System.out.println("serving client traffic"); // the test awaits this line, which the log level may suppress
        serve(server, control);
        Runtime.getRuntime().halt(0);
    }

    private static void serve(EmbeddedServer server, Socket control) throws IOException {
        var in = new BufferedReader(new InputStreamReader(control.getInputStream(), UTF_8));
        var out = new DataOutputStream(new BufferedOutputStream(control.getOutputStream()));
        for (var line = in.readLine(); line != null; line = in.readLine()) {
            var words = line.split(" ", 2);
            switch (words[0]) {
                case "status" -> {}
                case "advance" -> server.advanceClock(Duration.ofNanos(Long.parseLong(words[1])));
                default -> throw new IOException("unknown command: " + line);
            }
            out.writeUTF(server.url());
            out.writeBoolean(server.isLeader());
            out.writeLong(server.appliedIndex());
            var state = server.administrativeState().getBytes(UTF_8);
            out.writeInt(state.length);
            out.write(state);
            out.flush();
        }
    }
}
