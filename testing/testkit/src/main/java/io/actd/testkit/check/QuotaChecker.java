package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Counts the keys of {@link QuotaWorkload} at each revision of the log, and compares them with the limits and the
 * reported usage.
 */
public final class QuotaChecker {
    /**
     * A linearizable list of the quotas. A member does not read the usage atomically with the header's revision.
     *
     * @param fromRevision that of a response which came before the call
     * @param toRevision that of a linearizable call which began after the response
     */
    public record Reading(long fromRevision, QuotaListResponse response, long toRevision) {}

    private record Size(long keys, long bytes) {}

    private QuotaChecker() {}

    /** Returns the first violation of each rule; {@code log} has every event since revision 2. */
    public static List<Violation> check(List<Event> log, Collection<Reading> readings) {
        var sizes = sizesByRevision(log);
        var exceeded = sizes.entrySet().stream()
                .filter(at -> at.getValue().keys() > QuotaWorkload.QUOTA.getMaxKeys()
                        || at.getValue().bytes() > QuotaWorkload.QUOTA.getMaxBytes())
                .map(at -> new Violation(Rule.WITHIN_QUOTA, "revision " + at.getKey() + " has " + at.getValue()));
        var miscounted = readings.stream().flatMap(reading -> check(reading, sizes).stream());
        return Stream.concat(exceeded.limit(1), miscounted.limit(1)).toList();
    }

    private static Optional<Violation> check(Reading reading, NavigableMap<Long, Size> sizes) {
        long first = Objects.requireNonNull(sizes.floorKey(reading.fromRevision()));
        var possible = sizes.subMap(first, Math.max(first, reading.toRevision()) + 1);
        boolean correct = reading.response().getQuotasList().stream()
                .anyMatch(usage -> usage.getQuota().equals(QuotaWorkload.QUOTA)
                        && possible.containsValue(new Size(usage.getKeys(), usage.getLiveBytes())));
        return correct
                ? Optional.empty()
                : Optional.of(new Violation(Rule.CORRECT_USAGE, "expected one of " + possible + " in " + reading));
    }

    private static NavigableMap<Long, Size> sizesByRevision(List<Event> log) {
        var sizes = new TreeMap<>(Map.of(0L, new Size(0, 0)));
        var bytesByKey = new HashMap<ByteString, Integer>();
        for (var event : log) {
            var key = event.getKv().getKey();
            if (!key.startsWith(QuotaWorkload.QUOTA.getPrefix())) continue;
            if (event.getType() == Event.EventType.DELETE) bytesByKey.remove(key);
            else bytesByKey.put(key, key.size() + event.getKv().getValue().size());
            long bytes =
                    bytesByKey.values().stream().mapToLong(Integer::longValue).sum();
            sizes.put(event.getKv().getModRevision(), new Size(bytesByKey.size(), bytes));
        }
        return sizes;
    }
}
