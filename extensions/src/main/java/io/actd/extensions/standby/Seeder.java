package io.actd.extensions.standby;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.TerminalText;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.lease.Lease;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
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
        member.checks.requireRoom(member.api.state(), member.opened.config().maxRequestBytes());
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

    private CompletionStage<Void> copyLeases(SourceSnapshot.Records records) {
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
        return readUpTo(copied, records, progress, (key, value) -> {})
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
            SourceSnapshot.Records records,
            ProgressReporter progress,
            BiConsumer<byte[], byte[]> action) {
        return proposer.produce(() -> {
            if (!records.hasRecord() || RevisionKeys.main(records.key()) > revision) return false;
            progress.add((long) records.key().length + records.value().length);
            action.accept(records.key(), records.value());
            records.advance();
            return true;
        });
    }

    private void addToNextRevision(byte[] key, byte[] value) {
        proposer.add(key, value);
        nextSub = RevisionKeys.sub(key) + 1;
        if (!RevisionKeys.isTombstone(key)) putAgain.add(ByteString.copyFrom(RevisionRecords.userKey(value)));
    }

    /**
     * Deletes the keys whose current record the snapshot lacks. The source has compacted since the earlier attempt, and
     * with a deleted key it has removed the tombstone. The same compaction later removes these deletes here.
     */
    private CompletionStage<Void> addMissedDeletes(SourceSnapshot.Records theirs) {
        var records = member.store().backend().scan(Bucket.KEY, new byte[0], RevisionKeys.start(copied + 1));
        return attempt.using(
                records,
                own -> proposer.produce(() -> {
                    if (!own.next()) return false;
                    addDeleteIfMissed(own, theirs);
                    return true;
                }));
    }

    private void addDeleteIfMissed(Backend.Cursor own, SourceSnapshot.Records theirs) {
        while (theirs.hasRecord() && Arrays.compareUnsigned(theirs.key(), own.key()) < 0) theirs.advance();
        if (theirs.hasRecord() && Arrays.equals(theirs.key(), own.key())) return;
        var key = KeyValueDecoder.parse(own.value()).getKey();
        if (!isCurrent(key, own.key()) || putAgain.contains(key)) return;
        proposer.add(RevisionKeys.tombstone(copied + 1, nextSub++), KeyValueDecoder.tombstone(key.toByteArray()));
    }

    private boolean isCurrent(ByteString key, byte[] recordKey) {
        var history = member.store().index().historyOf(key);
        return history != null
                && history.isLive()
                && Arrays.equals(recordKey, RevisionKeys.put(history.lastChange(), history.sub(history.size() - 1)));
    }
}
