package io.actd.extensions.timeline;

import static io.actd.extensions.timeline.EventRecorder.event;

import io.actd.actors.api.MemberEvent.LeaderChanged;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.ClusterEvent.Kind;
import io.actd.statemachine.StateView;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records the elections in which this member takes part. Every voter learns from the vote request whether the election
 * follows a transfer or a timeout. Only the former leader knows the reason for a transfer, so its event takes
 * precedence. Thread-safe.
 */
final class ElectionRecorder {
    private final StateView state;
    private final RecentHistory history;

    /** The latest status that had a leader. */
    private LeaderChanged led = LeaderChanged.NONE;

    private long campaignTerm;
    private long transferTerm;
    private boolean leaderDown;

    /** The reason for this member's latest attempt to hand over the term of {@link #led}. */
    private @Nullable TransferReason transfer;

    private @Nullable ClusterEvent handover;

    ElectionRecorder(StateView state, RecentHistory history) {
        this.state = state;
        this.history = history;
    }

    synchronized void onTransfer(TransferReason reason) {
        if (led.isLeader()) transfer = reason;
    }

    synchronized void onLeaderDown() {
        leaderDown = true;
    }

    /** Notes that a member campaigns for this term, and whether the leader has told it to. */
    synchronized void onCampaign(long term, boolean isTransfer) {
        campaignTerm = Math.max(campaignTerm, term);
        if (isTransfer) transferTerm = term;
    }

    synchronized void onStatus(LeaderChanged now) {
        if (now.hasLeader() && now.term() != led.term()) {
            if (now.isLeader() || now.term() == campaignTerm) recordElection(now);
            led = now;
            transfer = null;
        } else if (!now.hasLeader()
                && now.term() == led.term()
                && state.membership().isVoter(led.leader())) {
            onTransfer(TransferReason.LOST_QUORUM); // a leader that steps down tells a follower to campaign
            var event = led.isLeader()
                    ? event(Kind.LEADER_LOSS, name(led.leader()) + " stepped down", TransferReason.LOST_QUORUM.text())
                            .setPrecedence(1)
                    : event(Kind.LEADER_LOSS, name(history.memberId()) + " lost its leader", timeout());
            history.addEvent(event.setId(Long.toString(now.term())).setFailure(true));
        }
        leaderDown &= !now.hasLeader();
    }

    private void recordElection(LeaderChanged now) {
        var event = event(
                        Kind.ELECTION,
                        name(now.leader()) + " became the leader of term " + now.term(),
                        "there was no leader after a start")
                .setId(Long.toString(now.term()));
        if (now.term() == transferTerm) {
            boolean knowsFormer = led.hasLeader() && led.term() == now.term() - 1;
            var cause = (knowsFormer ? name(led.leader()) : "the leader") + " handed over";
            if (transfer == null || !knowsFormer) {
                event.setCause(cause).setPrecedence(2);
            } else {
                handover = event.setCause(cause + ", because " + transfer.text())
                        .setTransferReason(transfer.name())
                        .setPrecedence(3)
                        .setFailure(transfer.isFailure())
                        .build();
            }
        } else if (state.membership().isVoter(led.leader())) {
            event.setCause(led.isLeader() ? name(led.leader()) + " had lost its quorum" : timeout())
                    .setFailure(true)
                    .setPrecedence(led.isLeader() ? 2 : 1);
        } else if (led.hasLeader()) {
            event.setCause(name(led.leader()) + " was no longer a voter").setPrecedence(1);
        }
        history.addEvent(event);
    }

    /** Returns the election of the current leader, if this member has handed over to it. */
    synchronized Optional<ClusterEvent> handover() {
        return Optional.ofNullable(handover).filter(event -> event.getId().equals(Long.toString(led.term())));
    }

    synchronized boolean hasWon(long term) {
        return led.isLeader() && led.term() == term;
    }

    private String timeout() {
        if (leaderDown) return "the process of " + name(led.leader()) + " was gone";
        return "no heartbeat from " + name(led.leader()) + " within the election timeout";
    }

    private String name(long id) {
        return EventRecorder.name(state, id);
    }
}
