package io.actd.actors.corruption;

import io.actd.actors.api.TransferReason;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage.SnapshotRequest;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks this member's store as corrupt and requests snapshots from the leader until one has replaced it. A leader first
 * transfers its leadership. Where no repair is possible, it raises the CORRUPT alarm. Confined to the
 * {@link CorruptionChecker}.
 */
final class StoreRepairer {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRepairer.class);
    private static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();

    private final CorruptionChecker.Dependencies dependencies;
    private final MemberApi member;
    private final ActorRef<SnapshotReceiver.OpenResponse> replyTo;
    private boolean running;
    private long attemptNanos;

    /** An entry was proposed that makes the leader's store newer than this one. */
    private boolean noOpProposed;

    /** @param replyTo receives each snapshot that is ready to replace the store */
    StoreRepairer(CorruptionChecker.Dependencies dependencies, ActorRef<SnapshotReceiver.OpenResponse> replyTo) {
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.replyTo = replyTo;
        this.attemptNanos = dependencies.clock().nanoTime() - RETRY_NANOS;
    }

    boolean isRunning() {
        return running;
    }

    boolean isOnlyVoter() {
        return member.state().membership().voters().equals(Set.of(member.memberId()));
    }

    /** Marks the store as corrupt, or raises the alarm if no other voter could send a snapshot. */
    void start(String reason) {
        var state = member.state();
        if (isOnlyVoter()) {
            LOG.error("local store is corrupt: {}; no other voter has a copy, so restore it from a backup", reason);
            raiseAlarm(member.memberId());
        } else if (!state.isCorrupt()) {
            LOG.error("local store is corrupt: {}; serving no clients until the leader's snapshot replaces it", reason);
            state.markCorrupt();
        }
    }

    /** Advances the repair of a marked store. Returns true once, when the store has been replaced. */
    boolean poll() {
        if (member.state().isCorrupt()) {
            running = true;
            dependencies.receiver().tell(new SnapshotReceiver.OpenLast(replyTo));
            requestSnapshotIfDue();
            return false;
        }
        if (!running) return false;
        running = false;
        noOpProposed = false;
        LOG.info("replaced the corrupt local store with the leader's snapshot");
        return true;
    }

    private void requestSnapshotIfDue() {
        long now = dependencies.clock().nanoTime();
        if (now - attemptNanos < RETRY_NANOS) return;
        attemptNanos = now;
        var status = member.status();
        if (status.isLeader()) {
            var voters = new TreeSet<>(member.state().membership().voters());
            voters.remove(member.memberId());
            member.connections()
                    .longestConnected(voters)
                    .ifPresent(transferee ->
                            member.transferLeadership(transferee, TransferReason.CORRUPT_STORE, outcome -> {}));
        } else if (status.hasLeader()) {
            if (noOpProposed) dependencies.peers().send(new SnapshotRequest(member.memberId(), status.leader()));
            propose(AlarmAction.GET, 0, AlarmType.NONE);
            noOpProposed = true;
        }
    }

    /** Raises CORRUPT for that member, or for none if the ID is 0. */
    void raiseAlarm(long memberId) {
        propose(AlarmAction.ACTIVATE, memberId, AlarmType.CORRUPT);
    }

    /** Returns the CORRUPT alarms that name a replica or a removed member, if the cluster has replicas. */
    List<AlarmMember> alarmsOfFormerVoters() {
        var members = member.state().members();
        if (!members.rules().hasReplicas()) return List.of();
        return member.state().alarms().active(AlarmType.CORRUPT).stream()
                .filter(alarm -> members.isReplica(alarm.getMemberID()) || members.wasRemoved(alarm.getMemberID()))
                .toList();
    }

    void clearAlarm(AlarmMember alarm) {
        LOG.info("the voters have the same data; clearing alarm CORRUPT of {}", MemberIds.hex(alarm.getMemberID()));
        propose(AlarmAction.DEACTIVATE, alarm.getMemberID(), alarm.getAlarm());
    }

    /** Ignores the outcome: a lost proposal is repeated by the next comparison or the next poll. */
    private void propose(AlarmAction action, long memberId, AlarmType type) {
        member.propose(member.alarmCommand(action, memberId, type), outcome -> {});
    }
}
