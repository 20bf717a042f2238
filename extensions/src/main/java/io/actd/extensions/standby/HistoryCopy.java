package io.actd.extensions.standby;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.revision.RevisionRecord;
import io.actd.protocol.mvcc.Event;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/**
 * Proposes the revisions of one pass of the {@link Replicator} as the source has stored them.
 *
 * <p>Each read begins at the last copied revision and not after it, because etcd 3.4 silently omits the deletes of a
 * compacted first revision. The first repeated revision also shows whether the source still has the same history.
 */
final class HistoryCopy {
    /** More than the puts of any transaction, each of which may change a key a second time within its revision. */
    private static final int MAX_UNEXPLAINED = 100_000;

    private final LocalMember member;
    private final UpdateProposer proposer;

    /** The last revision of the store when the pass began. */
    private final long startRevision;

    /** The keys whose last change so far at the first revision is not the one that the store has. */
    private final Set<ByteString> unexplained = new HashSet<>();

    private boolean hasSeenStart;

    /** All revisions up to this one are complete. */
    private long completeRevision;

    private long eventRevision;
    private int nextSub;

    HistoryCopy(LocalMember member, UpdateProposer proposer) {
        this.member = member;
        this.proposer = proposer;
        this.startRevision = proposer.lastRevision();
        this.completeRevision = startRevision;
    }

    boolean hasAdvanced() {
        return proposer.lastRevision() > startRevision;
    }

    /** Returns whether the standby is at this revision, and has compared it as far as it has events. */
    boolean isConfirmedAt(long revision) {
        // A revision without events is the first one, ends a jump, or was compacted.
        var store = member.store();
        return revision == startRevision
                && (hasSeenStart
                        || store.jumps().lastEndUpTo(revision) == revision
                        || startRevision <= Math.max(1, store.compactedRevision()));
    }

    void addEvent(Event event) {
        var kv = event.getKv();
        if (kv.getModRevision() != eventRevision) nextSub = 0;
        eventRevision = kv.getModRevision();
        if (event.getType() == Event.EventType.DELETE) {
            addRecord(RevisionRecord.tombstone(eventRevision, nextSub++, kv.getKey()));
        } else {
            addRecord(RevisionRecord.put(eventRevision, nextSub++, kv));
        }
    }

    /** Takes a record of the bucket {@code key}, and skips it if it has been copied. */
    void addRecord(RevisionRecord record) {
        long revision = record.revision();
        if (revision == startRevision && !record.isPlaceholder()) compare(record);
        if (revision <= completeRevision) return;
        requireSameStart();
        long previous = proposer.lastRevision();
        boolean isJump = record.isPlaceholder() && (hasAdvanced() || isConfirmedAt(startRevision));
        if (!isJump && revision != previous && revision != previous + 1) {
            throw new StandbyException("the source has sent revision " + revision + " after " + previous);
        }
        proposer.add(record);
    }

    /** Declares that the last added revision is complete. */
    void endRevision() {
        requireSameStart();
        proposer.endRevision();
        completeRevision = proposer.lastRevision();
    }

    /** @throws StandbyException.Diverged if the source has compacted a revision that the standby lacks */
    void requireUncompacted(long sourceCompactedRevision) {
        if (sourceCompactedRevision <= proposer.lastRevision()) return;
        throw new StandbyException.Diverged("the source has compacted its history at revision "
                + sourceCompactedRevision + ", but the standby has only reached " + proposer.lastRevision());
    }

    /**
     * A compaction at the first revision may have removed any change of a key but the last, and also that one if it is
     * a delete. So only the last change of each key counts, and its sub revision cannot be compared.
     */
    private void compare(RevisionRecord record) {
        hasSeenStart = true;
        var key = record.keyValue().getKey();
        var store = member.store();
        var history = store.index().historyOf(key);
        int at = history == null ? -1 : history.find(startRevision);
        boolean isChanged = history != null && at >= 0 && history.main(at) == startRevision;
        boolean isSame;
        if (history == null || !isChanged) {
            isSame = record.isTombstone()
                    && store.compactedRevision() >= startRevision
                    && (history == null || !history.isLiveAt(startRevision));
        } else if (record.isTombstone()) {
            isSame = history.isTombstone(at);
        } else {
            isSame = Arrays.equals(
                    record.value(),
                    store.backend().get(Bucket.KEY, RevisionRecord.keyOf(startRevision, history.sub(at))));
        }
        if (isSame) unexplained.remove(key);
        else if (unexplained.size() < MAX_UNEXPLAINED) unexplained.add(key);
        else requireSameStart();
    }

    private void requireSameStart() {
        if (unexplained.isEmpty()) return;
        throw StandbyException.restored("its revision " + startRevision + " differs from that of the standby");
    }
}
