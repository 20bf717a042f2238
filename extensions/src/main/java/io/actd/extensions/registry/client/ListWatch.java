package io.actd.extensions.registry.client;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.requests.RpcException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.pekko.stream.KillSwitch;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.RestartSettings;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.RestartSource;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.slf4j.LoggerFactory;

/**
 * Follows prefixes under which clients may put anything: lists them at one revision, and watches them from there. It
 * lists again after a compaction or a failure, and after a snapshot, which may change the keys of a corrupt store
 * without an event.
 *
 * <p>Its memory depends neither on the number of keys nor on the rate of changes. It reads pages of bounded size only
 * as fast as the handler takes them, and hands over keys as short copies, which the handler may keep.
 *
 * @param prefixes listed in this order; later changes are ordered only within a prefix
 * @param linearizable whether a list waits for all committed writes, for which it needs a leader
 * @param relist polled every second after a list; true asks for another, e.g. because there is room for keys that were
 *     skipped
 */
public record ListWatch(LocalClient client, List<ByteString> prefixes, boolean linearizable, BooleanSupplier relist) {
    /** The longest key that is handed over in full, without its prefix. */
    public static final int MAX_ID_BYTES = 512;

    /** Bounds what a handler derives from one update. By default, a Txn has no more operations than this. */
    private static final int MAX_CHANGES = 128;

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final RestartSettings BACKOFF =
            RestartSettings.create(Duration.ofMillis(100), Duration.ofSeconds(5), 0.2);

    /** What a handler receives. */
    public sealed interface Update {}

    /** A list follows. It may end early, with the start of the next. A change of the tenants starts one too. */
    public record ListStarted(Tenants tenants) implements Update {}

    /** The list is complete, so keys that were not in it do not exist. */
    public record ListEnded() implements Update {}

    /** Listed or changed keys of one prefix, in order. */
    public record Changes(ByteString prefix, List<Change> changes) implements Update {}

    /**
     * A listed key, or an event.
     *
     * @param id the key without its prefix, cut after one byte more than {@link #MAX_ID_BYTES}
     * @param keyValue without the key; its value may be as large as a request, so a handler keeps only what it parses
     *     from it
     * @param added whether the key is listed or created, not modified or deleted
     */
    public record Change(ByteString id, KeyValue keyValue, boolean added) {
        /** Returns whether the key no longer exists. */
        public boolean deleted() {
            return keyValue.getVersion() == 0;
        }

        /** Returns whether the id is cut, and so does not identify a key. */
        public boolean tooLong() {
            return id.size() > MAX_ID_BYTES;
        }
    }

    /**
     * Runs until the returned switch is shut down.
     *
     * @param handler must not block; gets the next update when its stage completes, and a new list if that fails
     */
    public KillSwitch start(Function<Update, CompletionStage<?>> handler) {
        return RestartSource.withBackoff(BACKOFF, () -> Source.completionStage(client.revision(linearizable))
                        .flatMapConcat(this::from)
                        // As a completion, a failure cannot overtake the update that is being handled.
                        .onErrorComplete(ListWatch::report)
                        .mapAsync(1, update -> handler.apply(update).thenApply(handled -> true)))
                .viaMat(KillSwitches.single(), Keep.right())
                .to(Sink.ignore())
                .run(client.system());
    }

    private Source<Update, ?> from(long revision) {
        int storeId = client.processor().info().storeId();
        var tenants = client.tenants().get();
        BooleanSupplier isCurrent = () -> client.processor().info().storeId() == storeId
                && client.tenants().get().equals(tenants);
        var lists = Source.from(prefixes).flatMapConcat(prefix -> client.list(KeyRange.ofPrefix(prefix), revision)
                .mapConcat(page -> updates(prefix, page, true)));
        return Source.<Update>single(new ListStarted(tenants))
                .concatLazy(lists)
                .concatLazy(Source.single(new ListEnded()))
                .concatLazy(Source.lazySource(() -> watch(revision + 1, isCurrent)));
    }

    /**
     * Watches all prefixes from a revision on. Completes as soon as one of the watches ends, or another list is due.
     */
    private Source<Update, ?> watch(long startRevision, BooleanSupplier isCurrent) {
        Source<Update, ?> all = Source.tick(POLL_INTERVAL, POLL_INTERVAL, List.<Update>of())
                .takeWhile(none -> isCurrent.getAsBoolean() && !relist.getAsBoolean())
                .mapConcat(none -> none);
        for (var prefix : prefixes) {
            var events = client.watch(KeyRange.ofPrefix(prefix), startRevision)
                    .takeWhile(response -> !response.getCanceled())
                    .map(response -> Lists.transform(response.getEventsList(), Event::getKv));
            all = all.merge(events.mapConcat(page -> updates(prefix, page, false)), true);
        }
        return all;
    }

    /** Returns a lazy view of a page of key-values as updates. */
    private static List<Update> updates(ByteString prefix, List<KeyValue> page, boolean listed) {
        var changes = Lists.transform(page, keyValue -> {
            var id = keyValue.getKey().substring(prefix.size());
            return new Change(
                    copy(id.substring(0, Math.min(id.size(), MAX_ID_BYTES + 1))),
                    keyValue.toBuilder().clearKey().build(),
                    listed || keyValue.getVersion() == 1);
        });
        return Lists.transform(Lists.partition(changes, MAX_CHANGES), part -> new Changes(prefix, List.copyOf(part)));
    }

    /**
     * Copies a key into an array of its own. A key is a slice of its record or of its request, which would stay in
     * memory as long as the key.
     */
    private static ByteString copy(ByteString slice) {
        return ByteString.copyFrom(slice.asReadOnlyByteBuffer());
    }

    private static boolean report(Throwable failure) {
        var error = RpcException.of(failure);
        if (!error.is(EtcdError.STOPPED)) {
            LoggerFactory.getLogger(ListWatch.class)
                    .warn("failed to read the keys of services; retrying: {}", error.getMessage());
        }
        return true;
    }
}
