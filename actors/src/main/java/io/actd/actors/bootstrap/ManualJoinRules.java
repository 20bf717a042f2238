package io.actd.actors.bootstrap;

import com.google.common.collect.Maps;
import io.actd.actors.bootstrap.ClusterDescription.DiskStatus;
import io.actd.actors.bootstrap.MembershipMode.JoinRules;
import io.actd.actors.bootstrap.MembershipMode.Joiner;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.member.MemberRemovedException;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * With manual membership, a process takes the place of the member that has its peer URLs from
 * {@code --initial-cluster}. That is either a member that the operator has added, or one whose disk was lost. The
 * errors have etcd's texts (spec OP-35).
 */
final class ManualJoinRules implements JoinRules {
    private record MemberKey(long incarnationId, long memberId) {}

    private final StartContext context;
    private final ManualMode flags;
    private final long disk;
    private final boolean rejoins;
    private final Joiner joiner;

    /** This process and its cluster as {@code --initial-cluster} describes them. */
    private final Member self;

    private final long clusterId;

    /** The members with this process's URLs that, according to some peer, have run with another disk. */
    private final Set<MemberKey> ranBefore = new HashSet<>();

    /**
     * The member for which this disk asks to be registered, because it has no disk yet or has lost it; 0 while unknown.
     */
    private long claimedMemberId;

    private @Nullable String waitReason;

    ManualJoinRules(StartContext context, ManualMode flags, Joiner joiner) {
        this.context = context;
        this.flags = flags;
        this.disk = joiner.diskId();
        this.rejoins = joiner.formerIncarnationId() != null;
        this.joiner = joiner;
        this.self = Objects.requireNonNull(flags.find(context.flags.name()));
        this.clusterId = ClusterDescription.idOf(flags.initialMembers());
    }

    @Override
    public @Nullable String whyForeign(String address, ClusterInfoResponse response) {
        long id = response.hasBootstrapping() ? response.getBootstrapping().getClusterId() : response.getClusterId();
        boolean own = id == 0
                || id == clusterId
                || context.isExpectedBy(response)
                || response.getIncarnation().containsInitialDisks(self.getID())
                || (flags.existing() && response.hasIncarnation() && context.isConfigured(address));
        return own
                ? null
                : "cluster ID mismatch: " + address + " is in cluster " + MemberIds.hex(id) + ", this member in "
                        + MemberIds.hex(clusterId);
    }

    /**
     * Returns the responder's incarnation ID, or 0 for a foreign cluster that does not list this member. A restore with
     * different flags changes the cluster ID. So a foreign cluster that may have this member's URLs may hold the real
     * data.
     */
    @Override
    public long incarnationId(String address, ClusterInfoResponse response) {
        boolean competes = whyForeign(address, response) == null
                || !response.getReady()
                || find(response.getMembersList(), self) != null;
        return competes ? response.getIncarnation().getId() : 0;
    }

    @Override
    public ClusterInfoRequest.Builder request(String address) {
        if (joiner.peerIncarnations().size() > 1) claimedMemberId = 0;
        var request = ClusterInfoRequest.newBuilder();
        return claimedMemberId == 0
                ? request.setAbout(self.getID())
                : request.setAbout(claimedMemberId).setReplacement(disk);
    }

    @Override
    public @Nullable StartMember memberToStart(ClusterInfoResponse response) {
        if (!response.getReady()) return null;
        var running = ClusterDescription.of(response);
        var own = find(running.members(), self);
        if (own == null) return null;
        var status = running.diskStatus(own, disk);
        var key = new MemberKey(running.incarnation().id(), own.getID());
        if (status == DiskStatus.MISMATCH) ranBefore.add(key);
        if (!joiner.mayJoin(key.incarnationId(), response.getHasLeader())) return null;
        switch (status) {
            case REGISTERED -> {} // the same in both modes, and handled by Joining
            // A second restore of the same backup has the same incarnation ID, but no record that this member ran.
            case FIRST -> {
                if (!ranBefore.contains(key) && matchesFlags(running)) return running.joinAs(own);
            }
            case AWAITING_REGISTRATION -> {
                if (matchesFlags(running)) claimedMemberId = own.getID();
            }
            case MISMATCH -> replaceLostDisk(running, own, response);
        }
        return null;
    }

    private void replaceLostDisk(ClusterDescription running, Member own, ClusterInfoResponse response) {
        var lost = "member " + MemberIds.hex(own.getID())
                + " has already been bootstrapped, and its data is not here: its disk was lost";
        if (response.getReplacementRemoved()) {
            var reason =
                    "this disk belonged to a member that was removed, and was then rolled back to an earlier state";
            context.stopAsDiskUsed(reason);
        } else if (!context.flags.replaceLostDisks()) {
            reject(lost + "; " + remedy(running, own));
        } else {
            claimedMemberId = own.getID();
            waitReason = lost + "; waiting for a quorum of the other members to replace it with this disk";
        }
    }

    private static String remedy(ClusterDescription running, Member own) {
        var endpoints = running.members().stream()
                .filter(member -> member.getID() != own.getID() && member.getClientURLsCount() > 0)
                .map(member -> member.getClientURLs(0))
                .collect(Collectors.joining(","));
        var etcdctl = "\"etcdctl --endpoints=" + endpoints + " member ";
        return "to replace it, run " + etcdctl + "remove " + MemberIds.hex(own.getID()) + "\" and " + etcdctl + "add "
                + own.getName() + " --peer-urls=" + String.join(",", own.getPeerURLsList()) + "\", and start it again";
    }

    /**
     * Stops the start, or records why it waits, if the cluster has no member with this one's peer URLs. One member may
     * only lag, so this process is not a member only if no response lists it.
     */
    @Override
    public void checkRejected() {
        var described = Maps.filterEntries(
                context.responses(),
                entry -> entry.getValue().getReady() && whyForeign(entry.getKey(), entry.getValue()) == null);
        if (described.values().stream().anyMatch(response -> find(response.getMembersList(), self) != null)) return;
        described.forEach((address, response) -> {
            if (!joiner.mayJoin(response.getIncarnation().getId(), response.getHasLeader())) return;
            waitReason = "the cluster at " + address
                    + " has no member with the peer URLs of this one; add it with \"etcdctl member add\"";
            // A recovery removes all other members, and the operator then adds them again.
            if (ClusterDescription.decode(response.getIncarnation()).isRecovered() && (rejoins || !flags.existing())) {
                return;
            }
            if (response.getRemoved()) reject(String.valueOf(new MemberRemovedException().getMessage()));
            else if (flags.existing()) matchesFlags(ClusterDescription.of(response));
        });
    }

    /** Returns whether this process may join as a member that the operator has added. Otherwise it stops the start. */
    private boolean matchesFlags(ClusterDescription running) {
        // A duplicate bootstrap rejoins with the members that the cluster had when it was detected, and not with the
        // operator's flags.
        var mismatch = rejoins ? null : mismatch(running);
        if (mismatch != null) return reject("error validating peerURLs " + running + ": " + mismatch);
        if (running.members().stream().filter(Member::getIsLearner).count() > flags.maxLearners()) { // spec OP-36
            return reject("membership: too many learner members in cluster");
        }
        // This member might not understand the entries of a newer version.
        if (!running.version().isEmpty()
                && ServerVersion.parse(running.version()).compareTo(ServerVersion.CURRENT) > 0) {
            return reject("incompatible with current running cluster");
        }
        return true;
    }

    private @Nullable String mismatch(ClusterDescription running) {
        if (running.members().size() != flags.initialMembers().size()) return "member count is unequal";
        var unmatched = new ArrayList<>(flags.initialMembers());
        for (var member : running.members()) {
            if (!unmatched.remove(find(unmatched, member))) {
                return "PeerURLs: no match found for existing member (" + MemberIds.hex(member.getID()) + ", "
                        + member.getPeerURLsList() + "), last resolver error (none)";
            }
        }
        return null;
    }

    /**
     * Returns the candidate with the peer URLs of the wanted member, or null. Resolves names only if no candidate has
     * the same text.
     */
    private @Nullable Member find(List<Member> candidates, Member wanted) {
        var urls = wanted.getPeerURLsList();
        return candidates.stream()
                .filter(member -> Set.copyOf(member.getPeerURLsList()).equals(Set.copyOf(urls)))
                .findFirst()
                .or(() -> candidates.stream()
                        .filter(member -> flags.sameAddresses().test(member.getPeerURLsList(), urls))
                        .findFirst())
                .orElse(null);
    }

    /** Stops the start for this reason, and returns false. */
    private boolean reject(String reason) {
        context.stopAsRejected(reason);
        return false;
    }

    @Override
    public boolean knowsCluster() {
        return rejoins;
    }

    @Override
    public @Nullable String waitReason() {
        if (waitReason != null && !joiner.peerIncarnations().isEmpty()) return waitReason;
        return context.responses().entrySet().stream()
                .filter(entry -> context.isConfigured(entry.getKey()))
                .map(entry -> whyForeign(entry.getKey(), entry.getValue()))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }
}
