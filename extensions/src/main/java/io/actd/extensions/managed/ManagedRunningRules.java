package io.actd.extensions.managed;

import com.google.common.collect.Iterables;
import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.MembershipMode.RunningRules;
import io.actd.actors.bootstrap.StartContext;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rules for a running member with managed membership. Such a member records the peer URLs that it advertises by
 * itself. It adds a URL only once another process has reached it there, and keeps the recorded URLs until then.
 */
final class ManagedRunningRules implements RunningRules {
    private final StartContext context;
    private final long memberId;
    private @Nullable Long proposedNanos;

    ManagedRunningRules(StartContext context, long memberId) {
        this.context = context;
        this.memberId = memberId;
    }

    @Override
    public boolean watchesAddresses() {
        return true;
    }

    @Override
    public boolean believesRemoval(LocalMember member, String address, ClusterInfoResponse response) {
        return member.isPeer(response);
    }

    @Override
    public Evidence evidence(
            DuplicateBootstrapDetector detector, LocalMember member, String address, ClusterInfoResponse response) {
        return evidence(detector, response);
    }

    /**
     * Returns what a response proves about a duplicate bootstrap under managed membership. Both clusters may have
     * replaced all their members by themselves, so voters and URLs prove nothing. Of two clusters with the same token
     * and initial members, the one that was bootstrapped later stops.
     */
    static Evidence evidence(DuplicateBootstrapDetector own, ClusterInfoResponse response) {
        if (own.incarnation().initialDisks().isEmpty() || !response.getReady()) return Evidence.NONE;

        // A restored or converted cluster does not have the ID that its flags would give it.
        boolean same = response.getClusterId() == own.clusterId()
                || own.isClusterOf(ManagedMode.initialMembers(response.getFlags()));
        long since = response.getIncarnation().getSince();
        if (!same || own.isSameBootstrap(response)) return Evidence.NONE;
        if (since == 0 || since >= own.incarnation().sinceMillis()) {
            return DuplicateBootstrapDetector.ifRecovered(response);
        }
        // Disks of a deleted installation can elect a leader too, but they were not running when this cluster began.
        boolean revived = own.age().compareTo(DuplicateBootstrapDetector.RECENT) >= 0
                && response.getUptimeSeconds() < own.age().toSeconds();
        return revived ? Evidence.STALE_PEER : own.liveness(response);
    }

    @Override
    public String urlAdvice() {
        return "correct --initial-advertise-peer-urls";
    }

    private boolean isActive(LocalMember member) {
        return member.caughtUp() && member.cluster().members().stream().anyMatch(each -> each.getID() == memberId);
    }

    /** Returns the advertised URLs that are recorded, or at which this process was reached. */
    private List<String> wanted(LocalMember member) {
        var recorded = member.cluster().peerUrlsOf(memberId);
        return context.flags.peerUrls().stream()
                .filter(url -> recorded.contains(url) || context.wasReachedAt(url))
                .toList();
    }

    @Override
    public boolean hasUnreachedUrl(LocalMember member) {
        return isActive(member)
                && !member.connected().isEmpty()
                && wanted(member).size() < context.flags.peerUrls().size();
    }

    /** Returns the other member for which a wanted URL is recorded, or null. */
    private @Nullable Member holder(LocalMember member) {
        var wanted = wanted(member);
        return Iterables.find(
                member.cluster().members(),
                other -> other.getID() != memberId && !Collections.disjoint(other.getPeerURLsList(), wanted),
                null);
    }

    /**
     * Returns whether a wanted URL is recorded for a connected member that has not reported other URLs yet. One name
     * can lead to several processes, and they must not keep taking it from each other.
     */
    @Override
    public boolean awaitsUrlOfPeer(LocalMember member) {
        var holder = isActive(member) ? holder(member) : null;
        return holder != null
                && member.connected().contains(holder.getID())
                && context.responses().values().stream()
                        .filter(response -> response.getMemberId() == holder.getID())
                        .noneMatch(response ->
                                Collections.disjoint(response.getFlags().getPeerUrlsList(), wanted(member)));
    }

    /**
     * Returns the next change toward recording the advertised peer URLs, or null if none is due. A URL is first taken
     * from its former holder, as when two members swap addresses.
     */
    @Override
    public @Nullable MemberChange urlChange(LocalMember member) {
        if (!isActive(member) || member.leader() == 0 || awaitsUrlOfPeer(member)) return null;
        var wanted = wanted(member);
        if (wanted.isEmpty()
                || Set.copyOf(wanted).equals(Set.copyOf(member.cluster().peerUrlsOf(memberId)))) {
            return null;
        }
        if (proposedNanos != null && !context.hasPassed(proposedNanos, context.flags.electionTimeout())) return null;
        proposedNanos = context.nanos();
        var holder = holder(member);
        if (holder == null) return new MemberChange.Update(memberId, wanted);
        var remaining = new ArrayList<>(holder.getPeerURLsList());
        remaining.removeAll(wanted);
        return new MemberChange.Update(holder.getID(), remaining);
    }

    @Override
    public @Nullable String urlProblem(LocalMember member) {
        if (awaitsUrlOfPeer(member)) {
            return "cannot record this member's peer URLs, because another member advertises one of them too";
        }
        return hasUnreachedUrl(member)
                ? "cannot record this member's peer URLs " + String.join(",", context.flags.peerUrls())
                        + ", because no other member has reached it at each of them" + context.dialBackErrors()
                        + "; check --initial-advertise-peer-urls"
                : null;
    }
}
