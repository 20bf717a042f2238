package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.extension.StandbyState;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the hash of this member's history with that of the source. */
record Verifier(Attempt attempt, UpdateProposer proposer) {
    private static final Logger log = LoggerFactory.getLogger(Verifier.class);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);
    private static final int ROUNDS = 3;

    /**
     * Records an agreement with any member of the source in the replicated state, and returns a note for the operator.
     * The stage fails with {@link StandbyException.Diverged} if all members that respond differ.
     */
    CompletionStage<String> verify() {
        return verify(ROUNDS);
    }

    /** A difference must show repeatedly, because the hash of etcd can depend on how far its compaction has come. */
    private CompletionStage<String> verify(int rounds) {
        var compared =
                attempt.source.lastFollowerFirst().thenCompose(members -> compareWithAny(members, new TreeMap<>()));
        return Stages.recover(compared, StandbyException.class, failure -> {
            if (rounds == 1) throw failure;
            return attempt.sleep(StandbyTask.MIN_PAUSE).thenCompose(slept -> verify(rounds - 1));
        });
    }

    /** @param differing describes the differences that were found so far */
    private CompletionStage<String> compareWithAny(List<SourceMember> members, Map<URI, String> differing) {
        if (members.isEmpty()) {
            var verdict = differing.size() > 1
                    ? "the standby differs from " + differing.size() + " members of the source"
                    : "the standby differs from the only member of the source that it could ask, so either may be wrong";
            throw new StandbyException.Diverged(verdict + ": " + String.join("; ", differing.values()));
        }
        var others = members.subList(1, members.size());
        return Stages.recover(compare(members.getFirst(), differing), SourceException.class, failure -> {
                    if (others.isEmpty() && differing.isEmpty()) throw failure;
                    return Stages.of(Optional.empty());
                })
                .thenCompose(note -> note.map(Stages::of).orElseGet(() -> compareWithAny(others, differing)));
    }

    /** Returns no note if the member differs, and then adds it to {@code differing}. */
    private CompletionStage<Optional<String>> compare(SourceMember from, Map<URI, String> differing) {
        var member = attempt.member;
        long compacted = member.acceptsWrites() ? -1 : member.store().compactedRevision();
        return from.header(member)
                .thenCompose(header -> attempt.await(member.awaitRevision(header.getRevision(), CATCH_UP_TIMEOUT)))
                .thenCompose(current -> from.call(
                        MaintenanceGrpc.getHashKVMethod(),
                        HashKVRequest.getDefaultInstance(),
                        SourceMember.SCAN_TIMEOUT))
                .thenCompose(theirs -> {
                    if (compacted > Math.max(1, compactedOf(theirs))) {
                        throw StandbyException.compactionUndone(compacted);
                    }
                    return ownHash(theirs)
                            .thenCompose(ours -> ours == theirs.getHash()
                                    ? onAgreement(from, revisionOf(theirs), differing)
                                    : onDifference(from, theirs, ours, differing));
                });
    }

    /** etcd can compact at a lost revision. The standby then compacts at the end of the jump, with the same hash. */
    private long compactedOf(HashKVResponse hash) {
        return attempt.member.store().jumps().ceiling(hash.getCompactRevision());
    }

    private static long revisionOf(HashKVResponse hash) {
        return hash.getHashRevision() > 0
                ? hash.getHashRevision()
                : hash.getHeader().getRevision();
    }

    private CompletionStage<Integer> ownHash(HashKVResponse theirs) {
        var member = attempt.member;
        long revision = revisionOf(theirs);
        return attempt.await(member.awaitRevision(revision, CATCH_UP_TIMEOUT)).thenCompose(current -> {
            var hash = member.store().compactor().incrementalHash(revision, compactedOf(theirs));
            return attempt.repeat(() -> Stages.of(hash.step())).thenApply(done -> hash.value()
                    .orElseThrow(
                            () -> new StandbyException("a compaction has interrupted the comparison of the hashes")));
        });
    }

    private CompletionStage<Optional<String>> onAgreement(
            SourceMember from, long revision, Map<URI, String> differing) {
        var note = new StringBuilder("The hashes agree at revision " + revision + ".");
        if (!differing.isEmpty()) {
            note.append(" These members of the source differ from both %s and the standby: %s"
                    .formatted(from.url(), differing.keySet()));
            log.warn("{}", note);
        }
        var agreement = StandbyState.newBuilder()
                .setVerifiedRevision(revision)
                .setVerifiedUnixMillis(attempt.member.environment.clock().epochMillis());
        return proposer.commit(agreement).thenApply(done -> Optional.of(note.toString()));
    }

    private CompletionStage<Optional<String>> onDifference(
            SourceMember from, HashKVResponse theirs, int ours, Map<URI, String> differing) {
        long revision = revisionOf(theirs);
        long keys = attempt.member
                .store()
                .reader()
                .optimisticRead(revision)
                .count(KeyRange.of(SourceMember.ZERO, SourceMember.ZERO));
        // In these two cases, the releases of etcd hash different records.
        boolean isComparable = revision != theirs.getCompactRevision() && keys > 0;
        var hasSameKeys =
                isComparable ? Stages.of(false) : from.keyCount(revision).thenApply(count -> count == keys);
        return hasSameKeys.thenApply(isSame -> {
            if (isSame) {
                return Optional.of(
                        "The hashes cannot be compared until the source has a new key or revision. Both sides have "
                                + keys + " keys.");
            }
            differing.put(
                    from.url(),
                    "%s has the hash %s at revision %d, and the standby %s"
                            .formatted(
                                    from.url(),
                                    Integer.toUnsignedString(theirs.getHash()),
                                    revision,
                                    Integer.toUnsignedString(ours)));
            return Optional.empty();
        });
    }
}
