package io.actd.client;

import io.actd.node.Actd;
import io.actd.testkit.Etcd;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** The servers for tests of the client: a member of actd in this JVM, and a process of etcd. */
public enum Target {
    ACTD,
    ETCD;

    /** A running server. */
    public interface Server extends AutoCloseable {
        String url();

        @Override
        void close() throws Exception;
    }

    public Server start(Path dir) throws Exception {
        return start(dir, "http://127.0.0.1:" + Ports.free(), Map.of());
    }

    /** @param flags further flags, besides those for URLs, directory and name */
    public Server start(Path dir, String url, Map<String, String> flags) throws Exception {
        String peer = "http://127.0.0.1:" + Ports.free();
        var all = new HashMap<>(Map.of(
                "name", "m1",
                "data-dir", dir.resolve("m1").toString(),
                "listen-client-urls", url,
                "advertise-client-urls", url,
                "listen-peer-urls", peer,
                "initial-advertise-peer-urls", peer,
                "initial-cluster", "m1=" + peer));
        all.putAll(flags);
        return this == ACTD ? actd(url, all) : etcd(url, all, dir);
    }

    private static Server actd(String url, Map<String, String> flags) throws Exception {
        var member = Actd.start(flags);
        return new Server() {
            @Override
            public String url() {
                return url;
            }

            @Override
            public void close() {
                member.close();
            }
        };
    }

    private static Server etcd(String url, Map<String, String> flags, Path dir) throws Exception {
        var command = new ArrayList<>(List.of(Etcd.program("etcd")));
        flags.forEach((name, value) -> command.add("--" + name + "=" + value));
        var process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("etcd.log").toFile())
                .start();
        while (process.isAlive() && !answers(url)) LockSupport.parkNanos(1_000_000);
        return new Server() {
            @Override
            public String url() {
                return url;
            }

            @Override
            public void close() throws InterruptedException {
                process.destroyForcibly().waitFor();
            }
        };
    }

    private static boolean answers(String url) {
        var place = java.net.URI.create(url);
        try (var socket = new Socket(place.getHost(), place.getPort())) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }
}
