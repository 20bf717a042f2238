package io.actd.actors.raft;

import io.actd.raft.Entry;
import io.actd.statemachine.CommandPayload;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * The leases that are granted or revoked by entries that this leader has appended but not applied. Keep-alives of other
 * leases need not wait for those entries, which can take longer than a TTL under overload (track record L7).
 */
final class UnappliedLeaseChanges {
    /** For each lease ID, the index of its last grant or revocation; in ascending order of the indices. */
    private final SequencedMap<Long, Long> indices = new LinkedHashMap<>();

    /** Records the entries that the leader appends to its log. */
    void onAppended(List<Entry> entries, long appliedIndex) {
        while (!indices.isEmpty() && indices.firstEntry().getValue() <= appliedIndex) indices.pollFirstEntry();
        for (var entry : entries) {
            long leaseId = entry.type() == Entry.Type.NORMAL ? CommandPayload.leaseIdOf(entry.payload()) : 0;
            if (leaseId != 0) indices.putLast(leaseId, entry.index());
        }
    }

    /** Returns whether a recorded entry after {@code appliedIndex} grants or revokes this lease. */
    boolean contains(long leaseId, long appliedIndex) {
        return indices.getOrDefault(leaseId, 0L) > appliedIndex;
    }
}
