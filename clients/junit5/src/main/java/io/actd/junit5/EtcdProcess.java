package io.actd.junit5;

import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Assumptions;

/** An etcd process that replaces a member of actd if {@code -Dactd.etcd=PATH} is set. */
final class EtcdProcess extends ServerProcess {
    private static final int READ_TIMEOUT_MILLIS = 1000;

    private final String url;

    /** Returns when it serves clients. */
    EtcdProcess(String program, Map<String, String> flags, LongConsumer onLaunch) {
        this(program, flags, "http://127.0.0.1:" + Ports.free(), onLaunch);
    }

    private EtcdProcess(String program, Map<String, String> flags, String url, LongConsumer onLaunch) {
        super(List.of(program), Map.of(), listeningAt(url, flags), onLaunch);
        this.url = url;
    }

    private static Map<String, String> listeningAt(String url, Map<String, String> flags) {
        Assumptions.assumeFalse(flags.containsKey("cert-file"), "etcd is not run with TLS");
        var changed = new LinkedHashMap<>(flags);
        changed.put("listen-client-urls", url);
        return changed;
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
        return canRespond() && responseContains("/metrics", "etcd_server_is_leader 1");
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
        setPaused(partitioned);
    }

    @Override
    public void advanceClock(Duration time) {
        Assumptions.assumeTrue(false, "the clock of etcd cannot be advanced");
    }
}
