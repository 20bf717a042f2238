package io.actd.actors.bootstrap;

import com.google.common.collect.Iterables;
import io.actd.actors.api.MemberChange;
import io.actd.protocol.api.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * With managed membership, records the peer URLs that a {@link Running} member advertises. It adds a URL only once another process
 * has reached this one there, and keeps the recorded URLs until then.
 */
final class PeerUrlUpdater {
    private final StartContext context;
    private final long memberId;
    private @Nullable Long proposedNanos;

    PeerUrlUpdater(StartContext context, long memberId) {
        this.context = context;
        this.memberId = memberId;
    }

    private boolean isActive(LocalMember member) {
        return context.flags.managed() != null
                && member.caughtUp()
                && member.cluster().members().stream().anyMatch(each -> each.getID() == memberId);
    }

    /** Returns the advertised URLs that are recorded, or at which this process was reached. Nobody can dial a sole member. */
    private List<String> wanted(LocalMember member) {
        var recorded = member.cluster().peerUrlsOf(memberId);
        return context.flags.peerUrls().stream()
                .filter(url -> recorded.contains(url) || context.reachedAt.contains(url))
                .toList();
    }

    /** Returns whether an advertised URL cannot be recorded until a peer has dialed it. */
    boolean hasUnreached(LocalMember member) {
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
     * Returns whether a wanted URL is recorded for a connected member that has not reported other URLs yet. One name can lead to
     * several processes, and they must not keep taking it from each other.
     */
    boolean isWaitingForOtherMember(LocalMember member) {
        var holder = isActive(member) ? holder(member) : null;
        return holder != null
                && member.connected().contains(holder.getID())
                && context.responses().values().stream()
                        .filter(response -> response.getMemberId() == holder.getID())
                        .noneMatch(response ->
                                Collections.disjoint(response.getFlags().getPeerUrlsList(), wanted(member)));
    }

    /** Returns the change to propose now, or null. A URL is first taken from its former holder, as when two members swap addresses. */
    @Nullable
    MemberChange nextChange(LocalMember member) {
        if (!isActive(member) || member.leader() == 0 || isWaitingForOtherMember(member)) return null;
        var wanted = wanted(member);
        if (wanted.isEmpty()
                || Set.copyOf(wanted).equals(Set.copyOf(member.cluster().peerUrlsOf(memberId)))) return null;
        if (proposedNanos != null && !context.hasPassed(proposedNanos, context.flags.electionTimeout())) return null;
        proposedNanos = context.now.nanos();
        var holder = holder(member);
        if (holder == null) return new MemberChange.Update(memberId, wanted);
        var remaining = new ArrayList<>(holder.getPeerURLsList());
        remaining.removeAll(wanted);
        return new MemberChange.Update(holder.getID(), remaining);
    }

    /** Returns why an advertised URL is not recorded, for the operator; null if there is no such reason. */
    @Nullable
    String problem(LocalMember member) {
        if (isWaitingForOtherMember(member))
            return "cannot record this member's peer URLs, because another member advertises one of them too";
        return hasUnreached(member)
                ? "cannot record this member's peer URLs " + String.join(",", context.flags.peerUrls())
                        + ", because no other member has reached it at each of them" + context.dialBackErrors()
                        + "; check --initial-advertise-peer-urls"
                : null;
    }
}
