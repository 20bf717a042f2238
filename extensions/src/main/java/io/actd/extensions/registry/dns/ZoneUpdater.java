package io.actd.extensions.registry.dns;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.extensions.registry.client.ListWatch;
import io.actd.extensions.registry.client.Tenants;
import io.actd.extensions.registry.dns.Zone.Owner;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Applies the updates of a {@link ListWatch} to a {@link Zone}, one at a time and within the memory budget. Each list
 * fills a new zone, and the old one is served meanwhile.
 */
final class ZoneUpdater {
    /** Reads a key without its prefix, and its value. Throws {@link IllegalArgumentException} if either is invalid. */
    interface Parser {
        List<Owner> parse(String path, KeyValue keyValue);
    }

    private final Map<ByteString, Parser> parsers;
    private final Supplier<Zone> emptyZone;
    private final MemoryBudgets.Pool memory;
    private final DnsMeters metrics;
    private final RateLimitedLogger warnings;
    private volatile Tenants tenants = new Tenants(List.of());
    private volatile Zone updated;
    private volatile @Nullable Zone served;
    private volatile boolean incomplete;

    /**
     * Creates an updater that begins with an empty zone.
     *
     * @param parsers by prefix
     */
    ZoneUpdater(Map<ByteString, Parser> parsers, Supplier<Zone> emptyZone, Environment environment, DnsMeters metrics) {
        this.parsers = parsers;
        this.emptyZone = emptyZone;
        this.memory = environment.memory().of(DnsServer.MEMORY);
        this.metrics = metrics;
        this.warnings = new RateLimitedLogger(LoggerFactory.getLogger(ZoneUpdater.class), environment.clock());
        this.updated = emptyZone.get();
    }

    /** Returns the zone that is served, or null until the first list has ended. */
    @Nullable
    Zone zone() {
        return served;
    }

    boolean hasRoomForSkippedKeys() {
        return incomplete && memory.usedBytes() < memory.limitBytes() / 4 * 3;
    }

    void apply(ListWatch.Update update) {
        switch (update) {
            case ListWatch.ListStarted started -> {
                tenants = started.tenants();
                updated = emptyZone.get();
                incomplete = false;
            }
            case ListWatch.ListEnded ended -> served = updated;
            case ListWatch.Changes(var prefix, var changes) -> {
                var parsed =
                        changes.stream().map(change -> toChange(prefix, change)).toList();
                for (var dropped : updated.apply(parsed, memory.limitBytes())) {
                    incomplete = true;
                    skip(
                            dropped.key(),
                            "memory",
                            "the memory budget of DNS is exhausted for " + Tenants.describe(dropped.tenant()));
                }
            }
        }
        memory.setUsedBytes(updated.bytes());
    }

    private Zone.Change toChange(ByteString prefix, ListWatch.Change change) {
        return new Zone.Change(
                tenants.of(prefix, change.id()),
                prefix.concat(change.id()),
                change.keyValue().getCreateRevision(),
                parse(prefix, change));
    }

    private List<Owner> parse(ByteString prefix, ListWatch.Change change) {
        if (change.deleted()) return List.of();
        try {
            if (change.tooLong()) {
                throw new IllegalArgumentException("longer than " + ListWatch.MAX_ID_BYTES + " bytes");
            }
            var parser = Objects.requireNonNull(parsers.get(prefix));
            return parser.parse(change.id().toStringUtf8(), change.keyValue());
        } catch (IllegalArgumentException e) {
            skip(prefix.concat(change.id()), "invalid", String.valueOf(e.getMessage()));
            return List.of();
        }
    }

    private void skip(ByteString key, String label, String reason) {
        metrics.skippedKeys.with(label).inc();
        warnings.warn(reason, "skipped a key that DNS cannot publish: " + TextFormat.escapeBytes(key) + ": " + reason);
    }
}
