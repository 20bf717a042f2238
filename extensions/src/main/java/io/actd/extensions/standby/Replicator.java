package io.actd.extensions.standby;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;

/**
 * Watches all keys of the source, and proposes each revision as the source has stored it.
 *
 * <p>The watch starts at the last applied revision and not after it. etcd 3.4 would silently omit the deletes of a
 * compacted first revision. The repeated events also show whether the source still has the same history.
 */
final class Replicator {
    /** After this long without a byte, a watch that may lack events is replaced. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(10);

    private final LocalMember member;
    private final UpdateProposer proposer;
    private final SourceRevision sourceRevision;
    private final long startRevision;
    private int nextSub;

    Replicator(LocalMember member, UpdateProposer proposer, SourceRevision sourceRevision) {
        this.member = member;
        this.proposer = proposer;
        this.sourceRevision = sourceRevision;
        this.startRevision = proposer.lastRevision();
    }

    /**
     * Runs until it fails, which it also does when the phase or the leader changes.
     *
     * @param onProgress runs whenever the watch has proved to work
     */
    void follow(SourceClient source, Runnable onProgress) throws IOException {
        long current = source.header(member).getRevision();
        var create = WatchCreateRequest.newBuilder()
                .setKey(SourceClient.ZERO)
                .setRangeEnd(SourceClient.ZERO)
                .setStartRevision(startRevision);
        try (var bytes = new WatchConnection(
                source, WatchRequest.newBuilder().setCreateRequest(create).build(), this::onIdle)) {
            var decoder = new WatchDecoder(bytes, length -> member.checks.requireEntrySize("a key-value", length));
            while (true) {
                var response = decoder.next(this::onEvent);
                if (response.getCompactRevision() > 0) {
                    proposer.awaitApplied();
                    throw new StandbyException.Diverged(
                            "the source has compacted its history at revision " + response.getCompactRevision()
                                    + ", but the standby has only reached " + proposer.lastRevision());
                }
                if (response.getCanceled()) {
                    throw new StandbyException("the source has canceled the watch: " + response.getCancelReason());
                }
                proposer.endRevision(); // a revision never spans two responses
                // A revision without events is the first one, or was compacted.
                boolean isConfirmed = nextSub > 0
                        || startRevision <= Math.max(1, member.store().compactedRevision());
                if (proposer.lastRevision() > startRevision || (current == startRevision && isConfirmed)) {
                    onProgress.run();
                }
            }
        }
    }

    private void onIdle(Duration silence) {
        proposer.awaitApplied();
        StandbyException.throwIf(
                !proposer.isCurrent() || !StandbyTable.follows(member.state().getPhase()),
                "this member no longer follows the source");
        StandbyException.throwIf(
                silence.compareTo(MAX_SILENCE) > 0 && sourceRevision.lag().compareTo(MAX_SILENCE) > 0,
                "the watch of the source receives nothing");
    }

    private void onEvent(Event event) {
        var kv = event.getKv();
        long revision = kv.getModRevision();
        long previous = proposer.lastRevision();
        if (revision == previous + 1) {
            nextSub = 0;
        } else if (revision != previous) {
            throw new StandbyException("the source has sent revision " + revision + " after " + previous);
        }
        boolean deletes = event.getType() == Event.EventType.DELETE;
        var key = deletes ? RevisionKeys.tombstone(revision, nextSub++) : RevisionKeys.put(revision, nextSub++);
        var value = deletes ? KeyValueDecoder.tombstone(kv.getKey().toByteArray()) : kv.toByteArray();
        if (revision > startRevision) {
            proposer.add(key, value);
        } else if (!hasChange(kv, deletes)) {
            throw new StandbyException.Diverged("the source was restored or replaced: its revision " + revision
                    + " differs from that of the standby");
        }
    }

    /** The sub revision cannot be compared, because a compaction may have removed other events of the revision. */
    private boolean hasChange(KeyValue kv, boolean deletes) {
        var store = member.store();
        var history = store.index().historyOf(kv.getKey());
        for (int at = history == null ? -1 : history.find(startRevision);
                history != null && at >= 0 && history.main(at) == startRevision;
                at--) {
            if (deletes
                    ? history.isTombstone(at)
                    : Arrays.equals(
                            kv.toByteArray(),
                            store.backend().get(Bucket.KEY, RevisionKeys.put(startRevision, history.sub(at))))) {
                return true;
            }
        }
        return store.compactedRevision() >= startRevision;
    }
}
