package io.actd.extensions.quota;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageResponse;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes one usage report from the key index, without reading a record. The keys of a child are adjacent, so the scan
 * holds one child at a time besides those that it will return. With {@code count_only} it does not visit the keys, but
 * adds up the counts of subtrees, which takes O(log n) per child.
 */
final class UsageScan {
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 10_000;
    /** Bounds the names of the children, and those of the hot keys. */
    private static final int MAX_NAME_BYTES = 1 << 20;

    private static final int STEPS_PER_DEADLINE_CHECK = 1024;
    private static final Comparator<Tally> BY_NAME = (one, other) -> Arrays.compareUnsigned(one.name, other.name);

    private final MvccStore store;
    private final UsageRequest request;
    private final long compactedRevision;
    private final RecentWrites.Window window;
    private final BooleanSupplier expired;
    private final KeyRange range;
    private final byte[] delimiter;
    private final byte[] pageToken;
    private final Tally total;
    private final Ranking children;
    private final Ranking hotKeys;
    private int steps;

    UsageScan(MvccStore store, UsageRequest request, RecentWrites recentWrites, BooleanSupplier expired) {
        this.store = store;
        this.request = request;
        this.compactedRevision = store.compactedRevision();
        this.window = recentWrites.window(compactedRevision);
        this.expired = expired;
        this.range = KeyRange.ofPrefix(request.getPrefix());
        this.delimiter = request.getDelimiter().isEmpty()
                ? new byte[] {'/'}
                : request.getDelimiter().toByteArray();
        this.pageToken = request.getPageToken().toByteArray();
        this.total = new Tally(request.getPrefix().toByteArray());
        this.children = new Ranking(request.getOrder(), request.getLimit() == 0 ? DEFAULT_LIMIT : request.getLimit());
        this.hotKeys = new Ranking(UsageRequest.Order.WRITES, request.getHotKeys());
    }

    /**
     * Returns the response without a header. A key that is written meanwhile counts with its old or its new size.
     *
     * @throws RequestException {@link EtcdError#DEADLINE_EXCEEDED} once {@code expired} is true
     */
    UsageResponse.Builder run() {
        if (request.getCountOnly()) count();
        else measure();
        var response = UsageResponse.newBuilder()
                .setTotal(toUsage(total))
                .addAllChildren(toUsages(children))
                .addAllHotKeys(toUsages(hotKeys));
        var next = children.firstOmitted;
        if (next != null && isByName()) response.setNextPageToken(ByteString.copyFrom(next.name));
        return response;
    }

    private boolean isByName() {
        return request.getOrder() == UsageRequest.Order.NAME;
    }

    private void count() {
        total.keys = store.index().keys(range).count(Long.MAX_VALUE);
        var from = pageToken.length == 0 ? range.key() : request.getPageToken();
        while (!isByName() || children.firstOmitted == null) {
            checkDeadline();
            var key = store.index().keys(KeyRange.of(from, range.end())).firstLiveKey();
            if (key == null) return;
            int length = branchLength(key);
            var child = new Tally(length < 0 ? key : Arrays.copyOf(key, length));
            var name = ByteString.copyFrom(child.name);
            var keys = length < 0 ? KeyRange.of(name, range.after(name).key()) : KeyRange.ofPrefix(name);
            child.keys = length < 0 ? 1 : store.index().keys(keys).count(Long.MAX_VALUE);
            offer(child);
            if (keys.isOpen()) return;
            from = keys.end();
        }
    }

    private void measure() {
        Tally child = null;
        for (var keys = store.index().keys(range).ascending(); keys.next(); ) {
            checkDeadline();
            var key = tally(keys.key(), keys.history());
            int branch = branchLength(key.name);
            int length = branch < 0 ? key.name.length : branch;
            if (child == null || !Arrays.equals(child.name, 0, child.name.length, key.name, 0, length)) {
                if (child != null) offer(child);
                child = new Tally(Arrays.copyOf(key.name, length));
            }
            child.add(key);
            total.add(key);
            if (key.writes > 0 && request.getHotKeys() > 0) hotKeys.offer(key);
        }
        if (child != null) offer(child);
    }

    private void offer(Tally child) {
        boolean exists = child.keys > 0 || child.historyBytes > 0;
        if (exists && Arrays.compareUnsigned(child.name, pageToken) >= 0) children.offer(child);
    }

    /** Counts what a compaction leaves, whether or not its removal from the index has finished. */
    private Tally tally(byte[] key, KeyHistory history) {
        var tally = new Tally(key);
        tally.keys = history.isLive() ? 1 : 0;
        tally.liveBytes = history.liveBytes;
        tally.writes = history.size() - 1L - history.find(window.afterRevision());
        int end = history.isLive() ? history.size() - 1 : history.size();
        for (int at = history.firstKept(compactedRevision); at < end; at++) {
            tally.historyBytes += history.isTombstone(at) ? key.length : history.recordBytes(at);
        }
        return tally;
    }

    /** Returns the length of the key up to and including the first delimiter after the prefix, or -1 if it has none. */
    private int branchLength(byte[] key) {
        for (int at = total.name.length; at + delimiter.length <= key.length; at++) {
            if (key[at] == delimiter[0]
                    && Arrays.equals(key, at, at + delimiter.length, delimiter, 0, delimiter.length)) {
                return at + delimiter.length;
            }
        }
        return -1;
    }

    private void checkDeadline() {
        if (steps++ % STEPS_PER_DEADLINE_CHECK == 0 && expired.getAsBoolean()) {
            throw new RequestException(EtcdError.DEADLINE_EXCEEDED);
        }
    }

    private List<PrefixUsage> toUsages(Ranking ranking) {
        return ranking.first.stream().map(this::toUsage).toList();
    }

    private PrefixUsage toUsage(Tally tally) {
        return PrefixUsage.newBuilder()
                .setPrefix(ByteString.copyFrom(tally.name))
                .setKeys(tally.keys)
                .setLiveBytes(tally.liveBytes)
                .setHistoryBytes(tally.historyBytes)
                .setWritesPerSecond((double) tally.writes / window.seconds())
                .build();
    }

    /** The figures of a key or a prefix. */
    private static final class Tally {
        final byte[] name;
        long keys;
        long liveBytes;
        long historyBytes;
        long writes;

        Tally(byte[] name) {
            this.name = name;
        }

        void add(Tally other) {
            keys += other.keys;
            liveBytes += other.liveBytes;
            historyBytes += other.historyBytes;
            writes += other.writes;
        }
    }

    /**
     * Keeps the first tallies in an order: as many as the limit and {@link #MAX_NAME_BYTES} allow, but at least one.
     */
    private static final class Ranking {
        final TreeSet<Tally> first;

        @Nullable
        Tally firstOmitted;

        private final Comparator<Tally> order;
        private final long limit;
        private long nameBytes;

        Ranking(UsageRequest.Order by, long limit) {
            Comparator<Tally> largest =
                    Comparator.<Tally>comparingLong(tally -> -tally.liveBytes).thenComparing(BY_NAME);
            this.order = switch (by) {
                case NAME, UNRECOGNIZED -> BY_NAME;
                case KEYS ->
                    Comparator.<Tally>comparingLong(tally -> -tally.keys).thenComparing(largest);
                case LIVE_BYTES -> largest;
                case HISTORY_BYTES ->
                    Comparator.<Tally>comparingLong(tally -> -tally.historyBytes)
                            .thenComparing(largest);
                case WRITES ->
                    Comparator.<Tally>comparingLong(tally -> -tally.writes).thenComparing(largest);
            };
            this.first = new TreeSet<>(order);
            this.limit = Math.min(limit, MAX_LIMIT);
        }

        void offer(Tally tally) {
            if (firstOmitted != null && order.compare(tally, firstOmitted) > 0) return;
            first.add(tally);
            nameBytes += tally.name.length;
            while (first.size() > limit || (nameBytes > MAX_NAME_BYTES && first.size() > 1)) {
                firstOmitted = first.removeLast();
                nameBytes -= firstOmitted.name.length;
            }
        }
    }
}
