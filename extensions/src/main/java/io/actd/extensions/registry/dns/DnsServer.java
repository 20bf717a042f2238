package io.actd.extensions.registry.dns;

import com.google.protobuf.ByteString;
import io.actd.extensions.registry.client.ListWatch;
import io.actd.extensions.registry.client.LocalClient;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.naming.InstanceKey;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.stream.KillSwitch;
import org.xbill.DNS.Name;

/** Serves the service instances in a member's local store over DNS. Thread-safe. */
public final class DnsServer {
    /** The memory for the records that the server answers from. */
    public static final MemoryBudgets.Part MEMORY = new MemoryBudgets.Part(MemoryBudgets.Budget.CACHES, "dns", 3, 256);

    private static final ByteString CHECK_STATE_PREFIX = ByteString.copyFromUtf8(InstanceKey.STATUS_PREFIX);
    private static final int MAX_CONNECTIONS = 256;
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

    /** CoreDNS waits 2 s for a response. */
    private static final Duration MAX_LOOKUP_WAIT = Duration.ofMillis(1500);

    /** If the first list takes longer, the ports open anyway, and queries get SERVFAIL until it has ended. */
    private static final int LOAD_TIMEOUT_SECONDS = 10;

    private final KillSwitch updates;
    private final DnsPorts ports;

    /**
     * Loads the zone, which blocks, and then opens the ports.
     *
     * @param nameServer the host in the zone's SOA and NS records
     * @param serving whether the store may be served; queries get SERVFAIL while it is false
     * @throws IOException if an address cannot be bound; nothing is left running
     */
    public DnsServer(
            DnsSettings settings,
            String nameServer,
            LocalClient client,
            Environment environment,
            BooleanSupplier serving,
            MetricRegistry registry)
            throws IOException {
        var metrics = new DnsMeters(registry);
        var origin = Name.fromString(settings.domain(), Name.root);
        var parser = new RecordParser(origin, settings.ttl().toSeconds());
        var parsers = parsers(settings, parser);
        var updater = new ZoneUpdater(parsers, () -> new Zone(origin, parser.apex(nameServer)), environment, metrics);
        var lookups = client.system().dispatchers().lookup(DispatcherSelector.fromConfig("actd.dns-dispatcher"));
        var hosts = new HostResolver(settings.recursors(), MAX_LOOKUP_WAIT, lookups, environment.clock());
        var responder = new Responder(
                origin, settings.maxUdpBytes(), hosts, () -> serving.getAsBoolean() ? updater.zone() : null, metrics);
        var loaded = new CompletableFuture<Boolean>();
        this.ports = new DnsPorts(responder, metrics, MAX_CONNECTIONS, IDLE_TIMEOUT);
        this.updates = new ListWatch(client, List.copyOf(parsers.keySet()), false, updater::hasRoomForSkippedKeys)
                .start(update -> CompletableFuture.runAsync(() -> updater.apply(update), client.executor())
                        .thenRun(() -> {
                            if (updater.zone() != null) loaded.complete(true);
                        }));
        loaded.completeOnTimeout(false, LOAD_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        try {
            for (var address : settings.udp()) ports.bindUdp(address);
            for (var address : settings.tcp()) ports.bindTcp(address);
        } catch (IOException e) {
            stop().join();
            throw e;
        }
    }

    /**
     * Returns the parser for each prefix, in the order of loading. Instances come first, so that they get the memory.
     */
    private static Map<ByteString, ZoneUpdater.Parser> parsers(DnsSettings settings, RecordParser parser) {
        var parsers = new LinkedHashMap<ByteString, ZoneUpdater.Parser>();
        parsers.put(
                ByteString.copyFromUtf8(settings.servicePrefix()), (path, kv) -> parser.instance(path, kv.getValue()));
        settings.coreDnsPrefix()
                .map(ByteString::copyFromUtf8)
                .ifPresent(prefix ->
                        parsers.put(prefix, (path, kv) -> parser.coreDns(path, kv.getValue(), kv.getLease() != 0)));
        parsers.put(CHECK_STATE_PREFIX, (path, kv) -> parser.checkState(path));
        return parsers;
    }

    /** Stops the server, and completes when the ports are closed. */
    public CompletableFuture<Void> stop() {
        updates.shutdown();
        return ports.close();
    }
}
