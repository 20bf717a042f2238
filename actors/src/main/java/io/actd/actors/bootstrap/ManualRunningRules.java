package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.MembershipMode.RunningRules;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.Set;

/**
 * With manual membership, a healthy cluster sends no requests, and the operator records new peer URLs with
 * {@code member update}.
 */
record ManualRunningRules(StartContext context, ManualMode mode, long memberId) implements RunningRules {
    @Override
    public boolean watchesAddresses() {
        return false;
    }

    /**
     * Returns whether this member stops after a peer has reported its removal. A member that has a leader learns of its
     * removal from the log. One without a leader also believes a peer that was restarted with
     * {@code --force-new-cluster}, but not a copy at an unknown address that was started in that way.
     */
    @Override
    public boolean believesRemoval(LocalMember member, String address, ClusterInfoResponse response) {
        boolean ofRecoveredPeer = response.getClusterId() == member.cluster().id() && context.isConfigured(address);
        return member.leader() == 0 && (member.isPeer(response) || ofRecoveredPeer);
    }

    /**
     * Returns whether another member has this one's place. The advertised URLs prove nothing, because addresses can be
     * swapped.
     */
    @Override
    public boolean isReplaced(LocalMember member, ClusterInfoResponse response) {
        if (!context.flags.replaceLostDisks()) return false;
        var recorded = member.cluster().peerUrlsOf(memberId);
        var self = mode.find(context.flags.name());
        var own = Set.copyOf(recorded.isEmpty() && self != null ? self.getPeerURLsList() : recorded);
        return !own.isEmpty()
                && response.getMembersList().stream()
                        .anyMatch(other -> own.equals(Set.copyOf(other.getPeerURLsList())));
    }

    /**
     * Weighs the response, unless it comes from the address of a member. Every initial member took part in the
     * bootstrap. If one of them now has another incarnation, its disk is at fault.
     */
    @Override
    public Evidence evidence(
            DuplicateBootstrapDetector detector, LocalMember member, String address, ClusterInfoResponse response) {
        boolean ofMember = member.cluster().members().stream()
                .anyMatch(each -> each.getPeerURLsList().contains(address));
        return ofMember ? Evidence.NONE : detector.evidence(response, context.isExpectedBy(response));
    }

    @Override
    public String urlAdvice() {
        return "correct the URLs with \"actdctl member update\"";
    }
}
