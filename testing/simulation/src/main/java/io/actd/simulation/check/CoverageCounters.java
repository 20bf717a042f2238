package io.actd.simulation.check;

import com.google.protobuf.Message;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.ExtensionCounts;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.Operation;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Derives {@link CoverageEvent} counts from what the clients recorded. */
public final class CoverageCounters {
    private final Map<CoverageEvent, Long> counts = new EnumMap<>(CoverageEvent.class);
    private final Set<Long> deletions = new HashSet<>();

    private CoverageCounters() {}

    /** Returns how often each kind of event occurred; kinds that never did are absent. */
    public static Map<CoverageEvent, Long> of(History history, List<LeaseHistory> leases) {
        var counters = new CoverageCounters();
        for (var event : history.log()) {
            if (event.getType() == Event.EventType.DELETE) {
                counters.deletions.add(event.getKv().getModRevision());
            }
        }
        history.operations().forEach(counters::add);
        history.watches().forEach(counters::add);
        leases.forEach(counters::add);
        var extensions = ExtensionCounts.of(history.operations());
        counters.counts.put(CoverageEvent.PUT_WITH_TTL, extensions.expiringPuts());
        counters.counts.put(CoverageEvent.UNDONE, extensions.undos());
        counters.counts.put(CoverageEvent.QUOTA_EXCEEDED, extensions.quotaRejections());
        counters.counts.values().removeIf(count -> count == 0);
        return counters.counts;
    }

    private void count(CoverageEvent event) {
        counts.merge(event, 1L, Long::sum);
    }

    private void add(Operation operation) {
        switch (operation.outcome()) {
            case Operation.Unknown unknown -> {
                boolean reads = operation.request() instanceof RangeRequest || operation.isSerializable();
                if (!reads) count(CoverageEvent.RESPONSE_LOST);
            }
            case Operation.Failure failure -> {
                if (operation.request() instanceof TxnRequest) count(CoverageEvent.TXN_REJECTED);
            }
            case Operation.Success success -> countSuccess(operation.request(), operation.isSerializable());
        }
    }

    private void countSuccess(Message request, boolean serializable) {
        if (serializable) {
            count(CoverageEvent.SERIALIZABLE_READ_SERVED);
        } else if (request instanceof RangeRequest) {
            count(CoverageEvent.READ_SERVED);
        } else if (request instanceof CompactionRequest compaction) {
            count(CoverageEvent.COMPACTED);
            if (deletions.contains(compaction.getRevision())) count(CoverageEvent.COMPACTED_AT_TOMBSTONE);
        }
    }

    private void add(History.Watch watch) {
        boolean created = false;
        long createdRevision = 0;
        for (var response : watch.responses()) {
            if (response.getCreated()) {
                createdRevision = response.getHeader().getRevision();
                if (created) count(CoverageEvent.WATCH_RESUMED);
                else if (watch.from() > createdRevision + 1) count(CoverageEvent.WATCH_STARTED_IN_FUTURE);
                created = true;
            } else if (response.getCanceled()) {
                if (response.getCompactRevision() > 0) count(CoverageEvent.WATCH_COMPACTED);
            } else if (response.getEventsCount() == 0) {
                count(CoverageEvent.PROGRESS_NOTIFIED);
            } else if (firstRevision(response) <= createdRevision) {
                count(CoverageEvent.WATCH_READ_HISTORY);
            }
        }
    }

    private static long firstRevision(WatchResponse response) {
        return response.getEvents(0).getKv().getModRevision();
    }

    private void add(LeaseHistory lease) {
        if (lease.renewals().size() > 1) count(CoverageEvent.LEASE_RENEWED);
        count(lease.revoked() ? CoverageEvent.LEASE_REVOKED : CoverageEvent.LEASE_EXPIRED);
    }
}
