package io.actd.extensions.standby;

import com.google.protobuf.ByteString;
import io.actd.extensions.TerminalText;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.lease.Lease;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.HashSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a snapshot of the source through the log: first its users, so that they protect all that follows, then its
 * leases and revisions. After an interruption it takes a new snapshot, and continues after the applied revision.
 */
final class Seeder {
    private static final Logger log = LoggerFactory.getLogger(Seeder.class);

    private final LocalMember member;
    private final UpdateProposer proposer;
    private final Runnable onProgress;

    /** The revision up to which earlier attempts have copied. */
    private final long copied;

    /** @param onProgress runs every few seconds while the copy advances */
    Seeder(LocalMember member, UpdateProposer proposer, Runnable onProgress) {
        this.onProgress = onProgress;
        this.member = member;
        this.proposer = proposer;
        this.copied = proposer.lastRevision();
    }

    void seed(SourceClient source) throws IOException {
        long clusterId = source.header(member).getClusterId();
        StandbyException.throwIf(
                clusterId == member.api.clusterId(),
                "the source has the ID of this cluster: check --standby-of, or start with empty data directories"
                        + " and another --initial-cluster-token");
        member.checks.beforeSeeding(source, member.store().space().sizeInUseBytes());
        member.checks.requireRoom(member.api.state(), member.opened.config().maxRequestBytes());
        log.info("copying a snapshot of {}", source.endpoint(), TerminalText.SHOWN);
        try (var snapshot = SourceSnapshot.download(member, source, this::report)) {
            proposer.commit(snapshot.users());
            proposer.commit(StandbyState.newBuilder().setSourceClusterId(clusterId));
            copyLeases(snapshot);
            copyRevisions(snapshot);
        }
        proposer.commit(StandbyState.newBuilder().setPhase(Phase.FOLLOWING));
    }

    private void report(String line) {
        onProgress.run();
        log.info("{}", line, TerminalText.SHOWN);
        proposer.commit(StandbyState.newBuilder().setProgress(line));
    }

    private void copyLeases(SourceSnapshot snapshot) throws IOException {
        var leases = StandbyUpdate.Leases.newBuilder();
        snapshot.read(Bucket.LEASE, (key, value) -> {
            var lease = Lease.parseFrom(value);
            if (leases.putAlive(lease.getID(), lease.getTTL()).getAliveCount() < Poller.LEASES_PER_ENTRY) return;
            member.checks.requireRoom(member.api.state(), 0);
            proposer.commit(StandbyUpdate.newBuilder().setLeases(leases));
            leases.clear();
        });
        proposer.commit(StandbyUpdate.newBuilder().setLeases(leases));
    }

    private void copyRevisions(SourceSnapshot snapshot) throws IOException {
        long compacted = snapshot.compactedRevision();
        boolean missesDeletes = copied > 1 && compacted > copied;
        if (missesDeletes) copyNextRevisionWithMissedDeletes(snapshot);
        long after = missesDeletes ? copied + 1 : copied;
        var progress = new ProgressReporter(
                member.environment.clock(),
                "loading the snapshot of the source",
                ProgressReporter.Unit.BYTES,
                Files.size(snapshot.path()),
                this::report);
        snapshot.read(Bucket.KEY, (key, value) -> {
            progress.add((long) key.length + value.length);
            if (RevisionKeys.main(key) <= after) return;
            if (RevisionKeys.main(key) > compacted) compact(compacted);
            proposer.add(key, value);
        });
        proposer.endRevision();
        compact(compacted);
        proposer.awaitApplied();
    }

    private void compact(long revision) {
        if (revision > member.store().compactedRevision()) proposer.compact(revision);
    }

    /**
     * Deletes the keys whose current record the snapshot lacks. The source has compacted since the earlier attempt, and
     * with a deleted key it has removed the tombstone. The same compaction later removes these deletes here.
     */
    private void copyNextRevisionWithMissedDeletes(SourceSnapshot snapshot) throws IOException {
        var nextSub = new AtomicInteger();
        var putAgain = new HashSet<ByteString>();
        snapshot.read(Bucket.KEY, (key, value) -> {
            if (RevisionKeys.main(key) != copied + 1) return;
            proposer.add(key, value);
            nextSub.set(RevisionKeys.sub(key) + 1);
            if (!RevisionKeys.isTombstone(key)) putAgain.add(ByteString.copyFrom(RevisionRecords.userKey(value)));
        });
        var end = RevisionKeys.start(copied + 1);
        try (var own = member.store().backend().scan(Bucket.KEY, new byte[0], end)) {
            var hasOwn = new AtomicBoolean(own.next());
            Consumer<byte[]> advanceTo = kept -> {
                for (; hasOwn.get() && Arrays.compareUnsigned(own.key(), kept) <= 0; hasOwn.set(own.next())) {
                    if (Arrays.equals(own.key(), kept)) continue;
                    var key = KeyValueDecoder.parse(own.value()).getKey();
                    if (!isCurrent(key, own.key()) || putAgain.contains(key)) continue;
                    proposer.add(
                            RevisionKeys.tombstone(copied + 1, nextSub.getAndIncrement()),
                            KeyValueDecoder.tombstone(key.toByteArray()));
                }
            };
            snapshot.read(Bucket.KEY, (key, value) -> advanceTo.accept(key));
            advanceTo.accept(end);
        }
    }

    private boolean isCurrent(ByteString key, byte[] recordKey) {
        var history = member.store().index().historyOf(key);
        return history != null
                && history.isLive()
                && Arrays.equals(recordKey, RevisionKeys.put(history.lastChange(), history.sub(history.size() - 1)));
    }
}
