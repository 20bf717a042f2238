package io.actd.junit5;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;

/** An etcd process that replaces the embedded member if {@code -Dactd.etcd=PATH} is set. */
final class EtcdProcess implements Server {
    private static final int READ_TIMEOUT_MILLIS = 1000;

    private final String url = "http://127.0.0.1:" + Ports.free();
    private final ExternalMember process;
    private volatile boolean paused;

    /** Returns when it serves clients. */
    EtcdProcess(String program, Map<String, String> flags) throws IOException {
        var command = new ArrayList<>(List.of(program));
        command.addAll(MemberFlags.arguments(flags));
        command.add("--listen-client-urls=" + url);
        process = new ExternalMember(command, Map.of(), Path.of(flags.get("data-dir") + ".log"));
        if (!process.awaitReadyOrExit()) {
            throw new IOException("etcd did not start: " + process.log().tail(30));
        }
    }

    private boolean responseContains(String path, String text) {
        try {
            var connection = URI.create(url + path).toURL().openConnection(Proxy.NO_PROXY);
            connection.setReadTimeout(READ_TIMEOUT_MILLIS);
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
    public boolean isLeader() {
        return !paused && responseContains("/metrics", "etcd_server_is_leader 1");
    }

    @Override
    public long appliedIndex() {
        return 0;
    }

    /** Not observable without credentials and a quorum, so a cluster of etcd processes is never replaced. */
    @Override
    public String administrativeState() {
        return "";
    }

    @Override
    public void setPartitioned(boolean partitioned) {
        paused = partitioned;
        process.signal(partitioned ? "STOP" : "CONT");
    }

    @Override
    public void advanceClock(Duration time) {
        Assumptions.assumeTrue(false, "the clock of etcd cannot be advanced");
    }

    @Override
    public void close() {
        process.close();
    }
}
