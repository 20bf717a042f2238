package io.actd.node.dns;

import com.google.protobuf.ByteString;
import io.actd.actors.member.MemberApi;
import io.actd.node.config.DnsFlags;
import io.actd.node.config.NodeConfig;
import io.actd.node.dns.ZoneUpdater.Source;
import io.actd.node.flag.Url;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.xbill.DNS.Name;

/** Serves the service instances in a member's local store over DNS. Thread-safe. */
public final class DnsServer {
    private static final ByteString CHECK_STATE_PREFIX = ByteString.copyFromUtf8("/health/status/");
    private static final int MAX_CONNECTIONS = 256;
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

    private final ZoneUpdater updater;
    private final DnsPorts ports;

    /**
     * Loads the zone, which blocks, and then opens the ports.
     *
     * @param config must have {@link DnsFlags}
     * @param serving whether the store may be served; queries get SERVFAIL while it is false, or the store is corrupt
     * @throws IOException if an address cannot be bound; nothing is left running
     */
    public DnsServer(NodeConfig config, MemberApi member, BooleanSupplier serving, DnsMetrics metrics)
            throws IOException {
        var flags = config.services().dns().orElseThrow();
        var origin = Name.fromString(flags.domain(), Name.root);
        var parser = new RecordParser(origin, flags.ttl().toSeconds());
        var apex = parser.apex(advertisedHost(config));
        var zones = new ZoneUpdater(
                member,
                sources(config.services().prefix(), flags, parser),
                () -> new Zone(origin, apex),
                member.memory().of(Budget.DNS),
                metrics);
        var responder = new Responder(
                origin, () -> serving.getAsBoolean() && !member.state().isCorrupt() ? zones.zone() : null, metrics);
        this.updater = zones;
        this.ports = new DnsPorts(responder, metrics, MAX_CONNECTIONS, IDLE_TIMEOUT);
        updater.start();
        try {
            for (var address : flags.udp()) ports.bindUdp(address);
            for (var address : flags.tcp()) ports.bindTcp(address);
        } catch (IOException e) {
            stop().join();
            throw e;
        }
    }

    private static String advertisedHost(NodeConfig config) {
        return config.urls().advertisedClients().stream()
                .filter(url -> !url.unix())
                .map(Url::host)
                .findFirst()
                .orElse("localhost");
    }

    private static List<Source> sources(String servicePrefix, DnsFlags flags, RecordParser parser) {
        var sources = new ArrayList<Source>();
        sources.add(
                new Source(ByteString.copyFromUtf8(servicePrefix), (path, kv) -> parser.instance(path, kv.getValue())));
        flags.coreDnsPrefix()
                .map(ByteString::copyFromUtf8)
                .ifPresent(prefix -> sources.add(
                        new Source(prefix, (path, kv) -> parser.coreDns(path, kv.getValue(), kv.getLease() != 0))));
        sources.add(new Source(CHECK_STATE_PREFIX, (path, kv) -> parser.checkState(path)));
        return List.copyOf(sources);
    }

    /** Completes when the ports are closed. Idempotent. */
    public CompletableFuture<Void> stop() {
        updater.stop();
        return ports.close();
    }
}
