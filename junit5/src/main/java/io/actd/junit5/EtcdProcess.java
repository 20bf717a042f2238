package io.actd.junit5;

import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Assumptions;

/** A process of etcd in the place of a member, for {@code -Dactd.etcd=PATH}. */
final class EtcdProcess implements Server {
    private static final Duration START = Duration.ofMinutes(1);
    private static final int PAGE_MILLIS = 1000;

    private final String url = "http://127.0.0.1:" + Ports.free();
    private final Process process;
    private volatile boolean frozen;

    /** Returns when it serves clients. */
    EtcdProcess(String program, Map<String, String> flags) throws IOException {
        var command = new ArrayList<>(List.of(program));
        flags.forEach(
                (name, value) -> command.add("--" + name + "=" + (name.equals("listen-client-urls") ? url : value)));
        var log = Path.of(flags.get("data-dir") + ".log");
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        long deadline = System.nanoTime() + START.toNanos();
        while (!shows("/health", "true")) {
            if (!process.isAlive() || System.nanoTime() - deadline > 0) {
                close();
                throw new IOException("etcd did not start: " + Files.readString(log));
            }
            LockSupport.parkNanos(10_000_000);
        }
    }

    private boolean shows(String path, String text) {
        try {
            var connection = URI.create(url + path).toURL().openConnection(Proxy.NO_PROXY);
            connection.setReadTimeout(PAGE_MILLIS);
            try (var page = connection.getInputStream()) {
                return new String(page.readAllBytes(), StandardCharsets.UTF_8).contains(text);
            }
        } catch (IOException notServing) {
            return false;
        }
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public boolean leads() {
        return !frozen && shows("/metrics", "etcd_server_is_leader 1");
    }

    @Override
    public void cutOff(boolean cut) {
        frozen = cut;
        try {
            new ProcessBuilder("sh", "-c", (cut ? "kill -STOP " : "kill -CONT ") + process.pid())
                    .start()
                    .onExit()
                    .join();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void advanceClock(Duration time) {
        Assumptions.assumeTrue(false, "the clock of etcd can not be moved");
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
