package io.actd.node.dns;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.actors.member.MemberApi;
import io.actd.actors.watch.DeferredWatchResponse;
import io.actd.actors.watch.WatchHub;
import io.actd.actors.watch.WatchResponseSink;
import io.actd.actors.watch.WatchStream;
import io.actd.node.dns.Zone.Change;
import io.actd.node.dns.Zone.Owner;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link Zone} equal to the local store, on a thread of its own: loads the keys of its sources, and then
 * watches them. Writes to other keys cost it nothing.
 *
 * <p>It loads a new zone if the watch cannot continue, if a snapshot has replaced the store, and if memory has become
 * free for keys that were left out. The old zone is served meanwhile.
 */
final class ZoneUpdater {
    private static final Logger log = LoggerFactory.getLogger(ZoneUpdater.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final long PAGE_BYTES = 256 << 10;
    private static final int WARNINGS_PER_MINUTE = 10;
    private static final int LOGGED_KEY_BYTES = 256;

    /** @param parser gets a key without the prefix, and its key-value; throws {@link IllegalArgumentException} */
    record Source(ByteString prefix, BiFunction<String, KeyValue, List<Owner>> parser) {}

    private final MemberApi member;
    private final List<Source> sources;
    private final Supplier<Zone> emptyZone;
    private final MemoryBudgets.Share memory;
    private final DnsMetrics metrics;
    private final ScheduledExecutorService thread = new ScheduledThreadPoolExecutor(
            1, new DefaultThreadFactory("actd-dns-zone", true), new ThreadPoolExecutor.DiscardPolicy());

    private volatile @Nullable Subscription current;

    /** In this minute. */
    private int warnings;

    ZoneUpdater(
            MemberApi member,
            List<Source> sources,
            Supplier<Zone> emptyZone,
            MemoryBudgets.Share memory,
            DnsMetrics metrics) {
        this.member = member;
        this.sources = sources;
        this.emptyZone = emptyZone;
        this.memory = memory;
        this.metrics = metrics;
    }

    /** Blocks until the first attempt to load the zone has ended. */
    void start() {
        CompletableFuture.runAsync(this::reloadIfOutdated, thread).join();
        long millis = CHECK_INTERVAL.toMillis();
        thread.scheduleWithFixedDelay(this::reloadIfOutdated, millis, millis, TimeUnit.MILLISECONDS);
        thread.scheduleWithFixedDelay(() -> warnings = 0, 1, 1, TimeUnit.MINUTES);
    }

    /** Returns null until the zone is loaded. */
    @Nullable
    Zone zone() {
        var loaded = current;
        return loaded == null ? null : loaded.zone;
    }

    void stop() {
        thread.execute(() -> {
            var last = current;
            if (last != null) last.close();
        });
        thread.shutdown();
    }

    private void reloadIfOutdated() {
        var old = current;
        if (old != null && !old.isOutdated()) return;
        if (old != null) old.close();
        try {
            var loaded = new Subscription();
            loaded.open();
            current = loaded;
        } catch (RuntimeException e) {
            if (mayWarn()) log.atWarn().setCause(e).log("failed to load the DNS zone; retrying");
        }
    }

    private Change parse(Source source, KeyValue keyValue) {
        var key = keyValue.getKey();
        try {
            var path = key.substring(source.prefix().size()).toStringUtf8();
            return new Change(key, source.parser().apply(path, keyValue));
        } catch (IllegalArgumentException e) {
            metrics.skipped("invalid");
            warn(key, String.valueOf(e.getMessage()));
            return new Change(key, List.of());
        }
    }

    private void warn(ByteString key, String reason) {
        if (!mayWarn()) return;
        log.atWarn()
                .addKeyValue("key", TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), LOGGED_KEY_BYTES))))
                .addKeyValue("reason", reason)
                .log("skipped a key that DNS cannot publish");
    }

    private boolean mayWarn() {
        return warnings++ < WARNINGS_PER_MINUTE;
    }

    /** A zone with the watch stream that updates it. The ID of a watch is the index of its source plus 1. */
    private final class Subscription implements WatchResponseSink {
        private final MvccStore store = member.state().store();
        private final Zone zone = emptyZone.get();
        private final CompletableFuture<ActorRef<WatchStream.Command>> stream = new CompletableFuture<>();
        private boolean incomplete;
        private boolean closed;

        void open() {
            long revision = store.revision();
            try (var txn = store.read(revision)) {
                for (var source : sources) {
                    var range = txn.range(KeyRange.ofPrefix(source.prefix()), ReadRevision.of(revision), false);
                    for (var page = range.next(PAGE_BYTES); !page.isEmpty(); page = range.next(PAGE_BYTES)) {
                        apply(page.stream().map(kv -> parse(source, kv)).toList());
                    }
                }
            }
            memory.setUsedBytes(zone.bytes());
            for (int i = 0; i < sources.size(); i++) {
                var range = KeyRange.ofPrefix(sources.get(i).prefix());
                var create = WatchCreateRequest.newBuilder()
                        .setWatchId(i + 1L)
                        .setKey(range.key())
                        .setRangeEnd(range.end())
                        .setStartRevision(revision + 1);
                tell(new WatchStream.Request(
                        WatchRequest.newBuilder().setCreateRequest(create).build(), () -> {}));
            }
            member.watchHub().tell(new WatchHub.Open(this, stream));
        }

        /** A snapshot that replaces a corrupt store may change keys without an event. */
        boolean isOutdated() {
            return closed
                    || store != member.state().store()
                    || (incomplete && zone.bytes() < memory.limitBytes() / 4 * 3);
        }

        void close() {
            if (!closed) tell(WatchStream.Closed.INSTANCE);
            closed = true;
        }

        private void tell(WatchStream.Command command) {
            stream.thenAccept(opened -> opened.tell(command));
        }

        private void apply(List<Change> changes) {
            for (var key : zone.apply(changes, memory.limitBytes())) {
                incomplete = true;
                metrics.skipped("memory");
                warn(key, "the memory budget of DNS is exhausted");
            }
        }

        private void onResponses(List<WatchResponse> responses) {
            if (closed) return;
            if (responses.stream().anyMatch(WatchResponse::getCanceled)) {
                reload();
                return;
            }
            for (var response : responses) {
                if (response.getEventsCount() == 0) continue;
                var source = sources.get((int) response.getWatchId() - 1);
                apply(response.getEventsList().stream()
                        .map(event -> event.getType() == Event.EventType.PUT
                                ? parse(source, event.getKv())
                                : new Change(event.getKv().getKey(), List.of()))
                        .toList());
            }
            memory.setUsedBytes(zone.bytes());
            tell(WatchStream.Delivered.INSTANCE);
        }

        private void reload() {
            close();
            reloadIfOutdated();
        }

        @Override
        public void send(List<WatchResponse> responses) {
            CompletableFuture.runAsync(() -> onResponses(responses), thread).exceptionally(failure -> {
                log.atError().setCause(failure).log("failed to update the DNS zone; reloading it");
                thread.execute(this::close);
                return null;
            });
        }

        @Override
        public void sendStored(DeferredWatchResponse response) {
            thread.execute(this::reload);
        }

        @Override
        public void fail(EtcdError error) {
            thread.execute(this::close);
        }
    }
}
