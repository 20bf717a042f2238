package io.actd.simulation.check;

import com.google.protobuf.Message;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History;
import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.Operation;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Counts events from the records of the clients. */
public final class CoverageCounters {
    private final Map<CoverageEvent, Long> counts = new EnumMap<>(CoverageEvent.class);
    private final Set<Long> deletions = new HashSet<>();

    private CoverageCounters() {}

    /** How often each kind of event occurred, without kinds that never did. */
    public static Map<CoverageEvent, Long> of(History history, List<LeaseHistory> leases) {
        var moments = new CoverageCounters();
        for (var event : history.log())
            if (event.getType() == Event.EventType.DELETE)
                moments.deletions.add(event.getKv().getModRevision());
        history.operations().forEach(moments::add);
        history.watches().forEach(moments::add);
        leases.forEach(moments::add);
        return moments.counts;
    }

    private void count(CoverageEvent moment) {
        counts.merge(moment, 1L, Long::sum);
    }

    private void add(Operation operation) {
        switch (operation.outcome()) {
            case Operation.Unknown unknown -> {
                boolean reads = operation.request() instanceof RangeRequest || operation.isSerializable();
                if (!reads) count(CoverageEvent.ANSWER_LOST);
            }
            case Operation.Refused refused -> {
                if (operation.request() instanceof TxnRequest) count(CoverageEvent.TXN_REFUSED);
            }
            case Operation.Answered answered -> answered(operation.request(), operation.isSerializable());
        }
    }

    private void answered(Message request, boolean serializable) {
        if (serializable) count(CoverageEvent.SERIALIZABLE_READ_ANSWERED);
        else if (request instanceof RangeRequest) count(CoverageEvent.READ_ANSWERED);
        else if (request instanceof CompactionRequest compaction) {
            count(CoverageEvent.COMPACTED);
            if (deletions.contains(compaction.getRevision())) count(CoverageEvent.COMPACTED_AT_A_DELETION);
        }
    }

    private void add(History.Watch watch) {
        boolean begun = false;
        long begunAt = 0;
        for (var answer : watch.responses()) {
            if (answer.getCreated()) {
                begunAt = answer.getHeader().getRevision();
                if (begun) count(CoverageEvent.WATCH_RESUMED);
                else if (watch.from() > begunAt + 1) count(CoverageEvent.WATCH_BEGUN_AHEAD);
                begun = true;
            } else if (answer.getCanceled()) {
                if (answer.getCompactRevision() > 0) count(CoverageEvent.WATCH_OVERTAKEN);
            } else if (answer.getEventsCount() == 0) {
                count(CoverageEvent.PROGRESS_TOLD);
            } else if (firstRevision(answer) <= begunAt) {
                count(CoverageEvent.WATCH_READ_HISTORY);
            }
        }
    }

    private static long firstRevision(WatchResponse answer) {
        return answer.getEvents(0).getKv().getModRevision();
    }

    private void add(LeaseHistory lease) {
        if (lease.renewals().size() > 1) count(CoverageEvent.LEASE_RENEWED);
        count(lease.revoked() ? CoverageEvent.LEASE_REVOKED : CoverageEvent.LEASE_EXPIRED);
    }
}
