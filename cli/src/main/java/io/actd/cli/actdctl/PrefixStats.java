package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Counts keys, bytes and writes per prefix, for servers without the Usage method. Not thread-safe. */
final class PrefixStats {
    private static final int MAX_PREFIXES = 10_000;
    /** Counts keys without {@code /}, and those of new prefixes when there are too many. */
    private static final ByteString OTHERS = ByteString.EMPTY;

    /** The counters of one prefix; bytes include keys and values. */
    static final class Count {
        final ByteString prefix;
        long keys;
        long bytes;
        long writes;

        Count(ByteString prefix) {
            this.prefix = prefix;
        }
    }

    private final int commonLength;
    private final int depth;
    private final Map<ByteString, Count> counts = new HashMap<>();

    /**
     * @param commonLength the length of the prefix that all keys share
     * @param depth the number of further {@code /}-terminated segments per prefix
     */
    PrefixStats(int commonLength, int depth) {
        this.commonLength = commonLength;
        this.depth = depth;
    }

    private Count count(ByteString key) {
        int end = 0;
        int parts = 0;
        // A leading slash does not end a segment.
        for (int at = Math.max(1, commonLength); at < key.size() && parts < depth; at++) {
            if (key.byteAt(at) != '/') continue;
            end = at + 1;
            parts++;
        }
        var prefix = end == 0 ? key.substring(0, Math.min(commonLength, key.size())) : key.substring(0, end);
        var known = counts.get(prefix);
        if (known != null) return known;
        return counts.computeIfAbsent(counts.size() < MAX_PREFIXES ? prefix : OTHERS, Count::new);
    }

    private static long bytes(KeyValue kv) {
        return (long) kv.getKey().size() + kv.getValue().size();
    }

    /** Counts an existing key. */
    void add(KeyValue kv) {
        var count = count(kv.getKey());
        count.keys++;
        count.bytes += bytes(kv);
    }

    /** Counts an event from a watch with {@code prev_kv}. */
    void add(Event change) {
        var count = count(change.getKv().getKey());
        count.writes++;
        if (change.hasPrevKv()) {
            count.keys--;
            count.bytes -= bytes(change.getPrevKv());
        }
        if (change.getType() != Event.EventType.PUT) return;
        count.keys++;
        count.bytes += bytes(change.getKv());
    }

    /** All prefixes: those with the most writes first, then the largest. */
    List<Count> sorted() {
        return counts.values().stream()
                .sorted(Comparator.<Count>comparingLong(count -> -count.writes)
                        .thenComparingLong(count -> -count.bytes)
                        .thenComparing(count -> count.prefix, ByteString.unsignedLexicographicalComparator()))
                .toList();
    }

    /** Returns the counters, whose writes were counted for this many seconds. */
    UsageReport report(long revision, double seconds) {
        var rows = sorted().stream()
                .map(count -> PrefixUsage.newBuilder()
                        .setPrefix(count.prefix)
                        .setKeys(count.keys)
                        .setLiveBytes(count.bytes)
                        .setHistoryBytes(-1)
                        .setWritesPerSecond((double) count.writes / seconds)
                        .build())
                .toList();
        var total = PrefixUsage.newBuilder()
                .setKeys(rows.stream().mapToLong(PrefixUsage::getKeys).sum())
                .setLiveBytes(rows.stream().mapToLong(PrefixUsage::getLiveBytes).sum())
                .setWritesPerSecond(rows.stream()
                        .mapToDouble(PrefixUsage::getWritesPerSecond)
                        .sum());
        return new UsageReport(revision, total.build(), rows);
    }

    /** Resets the write counters. */
    void resetWrites() {
        for (var count : counts.values()) count.writes = 0;
    }
}
