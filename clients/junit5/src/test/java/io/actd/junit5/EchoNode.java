package io.actd.junit5;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.Tls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A node that starts quickly, because it has no actor system. It serves one line on each connection, and prints it.
 *
 * <ul>
 *   <li>{@code send PORT TEXT} sends the text to that port, and prints the response.
 *   <li>{@code put KEY} writes the key to the store.
 *   <li>{@code barrier NAME} enters a barrier.
 *   <li>Any other line is echoed.
 * </ul>
 */
final class EchoNode {
    static final Application APPLICATION = Application.of(EchoNode.class)
            .withJvmOptions("-Xmx64m", "-XX:+UseSerialGC")
            .withConfig(node -> "echo.port = " + node.port("echo"));

    private EchoNode() {}

    public static void main(String[] args) throws IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> System.out.println("shutting down")));
        var config = ConfigFactory.defaultApplication();
        try (var server = new ServerSocket(config.getInt("echo.port"), 50, InetAddress.getLoopbackAddress())) {
            System.out.println(ThisNode.name() + " listens");
            ThisNode.enterBarrier("started");
            while (true) {
                var socket = server.accept();
                Thread.ofPlatform().start(() -> serve(socket, config));
            }
        }
    }

    private static void serve(Socket socket, Config config) {
        try (socket) {
            var line = readLine(socket);
            System.out.println("received " + line);
            var words = line.split(" ", 3);
            switch (words[0]) {
                case "send" -> System.out.println("response " + call(Integer.parseInt(words[1]), words[2]));
                case "put" -> put(words[1], config);
                case "barrier" -> ThisNode.enterBarrier(words[1]);
                default -> writeLine(socket, line);
            }
            System.out.println("done " + line);
        } catch (IOException e) {
            System.out.println(e);
        }
    }

    private static String call(int port, String line) throws IOException {
        try (var socket = send(port, line)) {
            return readLine(socket);
        }
    }

    /** Connects to the port, and writes the line. */
    static Socket send(int port, String line) throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        writeLine(socket, line);
        return socket;
    }

    private static void put(String key, Config config) {
        var tls = Tls.trusting(Path.of(config.getString("actd.tls.trusted-ca")))
                .withIdentity(
                        Path.of(config.getString("actd.tls.certificate")), Path.of(config.getString("actd.tls.key")));
        var settings = Settings.of(System.getenv("ACTD_ENDPOINTS")).withTls(tls).withTimeout(Duration.ofMinutes(3));
        try (var store = Store.connect(settings)) {
            store.put(key, ThisNode.name());
        }
    }

    private static String readLine(Socket socket) throws IOException {
        var line = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
        if (line == null) throw new IOException("the connection was closed");
        return line;
    }

    private static void writeLine(Socket socket, String line) throws IOException {
        socket.getOutputStream().write((line + "\n").getBytes(UTF_8));
    }
}
