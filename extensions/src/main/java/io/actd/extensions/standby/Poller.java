package io.actd.extensions.standby;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.statemachine.lease.LeaseTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies what a watch does not report from one member of the source: users with their roles, compactions and leases.
 */
record Poller(Attempt attempt, SourceMember from, UpdateProposer proposer) {
    static final int LEASES_PER_ENTRY = 2000;

    private static final Logger log = LoggerFactory.getLogger(Poller.class);
    private static final int CALLS_IN_FLIGHT = 100;

    /**
     * Copies everything, for a takeover.
     *
     * @param copiesUnknownUsers see {@link #copyUsers}
     */
    static CompletionStage<Void> poll(Attempt attempt, UpdateProposer proposer, boolean copiesUnknownUsers) {
        return attempt.source.onAnyMember(from -> {
            var poller = new Poller(attempt, from, proposer);
            return poller.copyUsers(copiesUnknownUsers).thenCompose(done -> poller.copyCompactionAndLeases());
        });
    }

    private LocalMember member() {
        return attempt.member;
    }

    /**
     * Copies the users and roles if they have changed. Only a snapshot has the hashes of the passwords.
     *
     * @param ifUnknown whether to copy them from a source that cannot tell whether they have changed
     */
    CompletionStage<Void> copyUsers(boolean ifUnknown) {
        return from.authStatus(member().auth()).thenCompose(theirs -> {
            var own = member().auth();
            boolean haveChanged =
                    theirs.getAuthRevision() == 0 ? ifUnknown || own.enabled() : !SourceUsers.isSame(own, theirs);
            if (!haveChanged) return Stages.done();
            return from.header(member())
                    .thenCompose(header -> SourceSnapshot.using(
                            attempt,
                            from,
                            line -> log.info("copying the users: {}", line),
                            snapshot -> proposer.commit(snapshot.users())));
        });
    }

    CompletionStage<Void> copyCompactionAndLeases() {
        return copyCompaction().thenCompose(done -> copyLeases());
    }

    private CompletionStage<Void> copyCompaction() {
        long known = member().store().compactedRevision();
        return from.header(member())
                .thenCompose(header -> from.compactedRevision(
                        known,
                        Math.min(header.getRevision(), member().revision()),
                        member().store().jumps()::ceiling))
                .thenCompose(compacted -> compacted > known && compacted <= member().revision()
                        ? proposer.compact(compacted)
                        : Stages.done());
    }

    private CompletionStage<Void> copyLeases() {
        // A lease that is copied after this line may be missing from the list, and must not count as ended.
        var ended = new LinkedHashSet<>(Lists.transform(leases().all(), LeaseTable.LeaseInfo::leaseId));
        return from.call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
                .thenCompose(list -> {
                    var unknown = new ArrayList<Long>();
                    for (var lease : list.getLeasesList()) {
                        ended.remove(lease.getID());
                        if (!LeaseState.HELD.describes(leases().find(lease.getID()))) unknown.add(lease.getID());
                    }
                    return attempt.forEach(
                                    Iterables.partition(ended, LEASES_PER_ENTRY),
                                    ids -> commit(
                                            StandbyUpdate.Leases.newBuilder().addAllEnded(ids)))
                            .thenCompose(done ->
                                    attempt.forEach(Lists.partition(unknown, LEASES_PER_ENTRY), this::copyTimesToLive));
                });
    }

    private CompletionStage<Void> copyTimesToLive(List<Long> ids) {
        member().checks.requireRoom(member().api.state(), 0);
        return timesToLive(ids).thenCompose(found -> {
            var leases = StandbyUpdate.Leases.newBuilder();
            for (var lease : found) {
                if (lease.getGrantedTTL() > 0) leases.putAlive(lease.getID(), lease.getGrantedTTL());
            }
            return commit(leases);
        });
    }

    private CompletionStage<List<LeaseTimeToLiveResponse>> timesToLive(List<Long> ids) {
        List<LeaseTimeToLiveResponse> responses = new ArrayList<>();
        return attempt.forEach(Lists.partition(ids, CALLS_IN_FLIGHT), some -> Stages.all(
                                some.stream().map(from::timeToLive).toList())
                        .thenAccept(responses::addAll))
                .thenApply(done -> responses);
    }

    /**
     * After a takeover, holds the copied leases that are alive on the fenced source, and releases the others. A client
     * that has stayed there can still renew its lease, and believes that it holds its locks.
     */
    CompletionStage<Void> holdLeasesThatLiveOnTheSource() {
        var copied = leases().all().stream()
                .filter(LeaseState::isCopied)
                .map(LeaseTable.LeaseInfo::leaseId)
                .toList();
        return attempt.forEach(Lists.partition(copied, LEASES_PER_ENTRY), this::holdOrRelease);
    }

    private CompletionStage<Void> holdOrRelease(List<Long> ids) {
        long startNanos = member().nanoTime();
        return timesToLive(ids).thenCompose(found -> {
            var alive = StandbyUpdate.Leases.newBuilder();
            var ending = new ArrayList<Long>();
            for (var theirs : found) {
                var ours = leases().find(theirs.getID());
                if (ours == null) continue;
                if (theirs.getTTL() <= 0) {
                    if (LeaseState.isHeld(ours)) ending.add(theirs.getID());
                } else if (!LeaseState.HELD.describes(ours) || ours.ttlSeconds() != theirs.getGrantedTTL()) {
                    alive.putAlive(theirs.getID(), theirs.getGrantedTTL());
                }
            }
            return commit(alive)
                    .thenCompose(done -> ending.isEmpty() ? Stages.done() : releaseExpired(ending, startNanos));
        });
    }

    /**
     * A TTL of 0 may also mean less than a second. The lease has expired if the TTL is still 0 a second later, when a
     * renewal since the first reading would have left more.
     */
    private CompletionStage<Void> releaseExpired(List<Long> ids, long firstReadNanos) {
        return attempt.sleep(Duration.ofSeconds(1))
                .thenCompose(slept -> timesToLive(ids))
                .thenCompose(found -> {
                    long seconds = member().since(firstReadNanos).toSeconds();
                    var leases = StandbyUpdate.Leases.newBuilder();
                    for (var lease : found) {
                        boolean showsRenewal = lease.getGrantedTTL() > seconds + 1;
                        if (lease.getTTL() < 0 || (lease.getTTL() == 0 && showsRenewal)) leases.addEnded(lease.getID());
                    }
                    return commit(leases);
                });
    }

    private LeaseTable leases() {
        return member().api.state().leases();
    }

    private CompletionStage<Void> commit(StandbyUpdate.Leases.Builder leases) {
        if (leases.getAliveCount() + leases.getEndedCount() == 0) return Stages.done();
        return proposer.commit(StandbyUpdate.newBuilder().setLeases(leases));
    }
}
