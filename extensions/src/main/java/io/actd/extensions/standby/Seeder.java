package io.actd.extensions.standby;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.TerminalText;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.mvcc.revision.RevisionRecord;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.lease.Lease;
import io.actd.statemachine.snapshot.TemporarySnapshot;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a snapshot of the source through the log: first its users, so that they protect all that follows, then its
 * leases and revisions. After an interruption it takes a new snapshot, and continues after the applied revision.
 */
final class Seeder {
    private static final Logger log = LoggerFactory.getLogger(Seeder.class);

    private final Attempt attempt;
    private final LocalMember member;
    private final UpdateProposer proposer;

    /** The revision up to which earlier attempts have copied. */
    private final long copied;

    // The state of the revision that gets the missed deletes.
    private final Set<ByteString> putAgain = new HashSet<>();
    private int nextSub;

    Seeder(Attempt attempt) {
        this.attempt = attempt;
        this.member = attempt.member;
        this.proposer = attempt.newProposer();
        this.copied = proposer.lastRevision();
    }

    CompletionStage<?> seed() {
        return attempt.source
                .onAnyMember(from -> from.header(member).thenCompose(header -> {
                    StandbyException.throwIf(
                            header.getClusterId() == member.api.clusterId(),
                            "the source has the ID of this cluster: check --standby-of, or start with empty data"
                                    + " directories and another --initial-cluster-token");
                    return member.beforeSeeding(from, member.store().space().sizeInUseBytes())
                            .thenApply(fits -> new Origin(from, header.getClusterId()));
                }))
                .thenCompose(this::copy)
                .thenCompose(done -> proposer.commit(StandbyState.newBuilder().setPhase(Phase.FOLLOWING)));
    }

    private record Origin(SourceMember member, long clusterId) {}

    private CompletionStage<Void> copy(Origin origin) {
        member.checks.requireRoom(member.api.state(), member.opened.maxRequestBytes());
        log.info("copying a snapshot of {}", origin.member().url(), TerminalText.SHOWN);
        return SourceSnapshot.using(attempt, origin.member(), this::report, snapshot -> proposer.commit(
                        snapshot.users())
                .thenCompose(done -> proposer.commit(StandbyState.newBuilder().setSourceClusterId(origin.clusterId())))
                .thenCompose(done -> copyLeases(snapshot.records(Bucket.LEASE)))
                .thenCompose(done -> copyRevisions(snapshot)));
    }

    private void report(String line) {
        attempt.reportProgress();
        log.info("{}", line, TerminalText.SHOWN);
        proposer.send(
                StandbyUpdate.newBuilder().setState(StandbyState.newBuilder().setProgress(line)));
    }

    private CompletionStage<Void> copyLeases(TemporarySnapshot.Records records) {
        return attempt.repeat(() -> {
            member.checks.requireRoom(member.api.state(), 0);
            var leases = StandbyUpdate.Leases.newBuilder();
            for (; records.hasRecord() && leases.getAliveCount() < Poller.LEASES_PER_ENTRY; records.advance()) {
                var lease = RecordCodec.parse(Lease.parser(), records.value(), Bucket.LEASE);
                leases.putAlive(lease.getID(), lease.getTTL());
            }
            return proposer.commit(StandbyUpdate.newBuilder().setLeases(leases)).thenApply(done -> records.hasRecord());
        });
    }

    private CompletionStage<Void> copyRevisions(SourceSnapshot snapshot) {
        long compacted = snapshot.compactedRevision();
        var records = snapshot.records(Bucket.KEY);
        var progress = snapshot.startLoading();
        boolean missesDeletes = copied > 1 && compacted > copied;
        return readUpTo(copied, records, progress, record -> {})
                .thenCompose(done -> !missesDeletes
                        ? Stages.done()
                        : readUpTo(copied + 1, records, progress, this::addToNextRevision)
                                .thenCompose(next -> addMissedDeletes(snapshot.records(Bucket.KEY))))
                .thenCompose(done -> readUpTo(compacted, records, progress, proposer::add))
                .thenCompose(done ->
                        compacted > member.store().compactedRevision() ? proposer.compact(compacted) : Stages.done())
                .thenCompose(done -> readUpTo(Long.MAX_VALUE, records, progress, proposer::add))
                .thenCompose(done -> {
                    proposer.endRevision();
                    return proposer.awaitApplied();
                });
    }

    private CompletionStage<Void> readUpTo(
            long revision,
            TemporarySnapshot.Records records,
            ProgressReporter progress,
            Consumer<RevisionRecord> action) {
        return proposer.produce(() -> {
            if (!records.hasRecord()) return false;
            var record = new RevisionRecord(records.key(), records.value());
            if (record.revision() > revision) return false;
            progress.add((long) record.key().length + record.value().length);
            action.accept(record);
            records.advance();
            return true;
        });
    }

    private void addToNextRevision(RevisionRecord record) {
        proposer.add(record);
        nextSub = record.sub() + 1;
        if (!record.isTombstone()) {
            putAgain.add(ByteString.copyFrom(record.keyValue().getKey().toByteArray()));
        }
    }

    /**
     * Deletes the keys whose current record the snapshot lacks. The source has compacted since the earlier attempt, and
     * with a deleted key it has removed the tombstone. The same compaction later removes these deletes here.
     */
    private CompletionStage<Void> addMissedDeletes(TemporarySnapshot.Records theirs) {
        var records = member.store().backend().scan(Bucket.KEY, new byte[0], RevisionRecord.keyOf(copied + 1, 0));
        return attempt.using(
                records,
                own -> proposer.produce(() -> {
                    if (!own.next()) return false;
                    if (!advanceTo(own.key(), theirs)) addDeleteIfCurrent(new RevisionRecord(own.key(), own.value()));
                    return true;
                }));
    }

    /** Skips the records before a key, and returns whether the snapshot has that one. */
    private static boolean advanceTo(byte[] recordKey, TemporarySnapshot.Records theirs) {
        while (theirs.hasRecord() && Arrays.compareUnsigned(theirs.key(), recordKey) < 0) theirs.advance();
        return theirs.hasRecord() && Arrays.equals(theirs.key(), recordKey);
    }

    private void addDeleteIfCurrent(RevisionRecord own) {
        var key = own.keyValue().getKey();
        if (!isCurrent(key, own.key()) || putAgain.contains(key)) return;
        proposer.add(RevisionRecord.tombstone(copied + 1, nextSub++, key));
    }

    private boolean isCurrent(ByteString key, byte[] recordKey) {
        var history = member.store().index().historyOf(key);
        return history != null
                && history.isLive()
                && Arrays.equals(
                        recordKey, RevisionRecord.keyOf(history.lastChange(), history.sub(history.size() - 1)));
    }
}
