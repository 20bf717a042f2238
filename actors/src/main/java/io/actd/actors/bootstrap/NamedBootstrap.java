package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.state.cluster.MemberIds;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ProcessFlags;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link BootstrapProtocol} among initial members of which only the names are known in advance. Member IDs derive from
 * the names, so the set is fixed. All members must write the same initial entries, even if one restarts at another address meanwhile.
 * So they agree on a hash of each disk ID and its peer URLs, instead of the disk ID alone. Not thread-safe.
 */
final class NamedBootstrap {
    private final ProcessFlags flags;
    private final long disk;
    private final BootstrapProtocol protocol;
    private final Map<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    private final Map<Long, Long> disks = new TreeMap<>();

    /** @param flags those of an initial member */
    NamedBootstrap(ProcessFlags flags, long disk) {
        this.flags = flags;
        this.disk = disk;
        var self = add(flags, disk);
        this.protocol = new BootstrapProtocol(clusterId(flags), self.getID(), hash(self, disk), memberIds(flags));
    }

    /** Returns the ID of the cluster that these flags bootstrap. */
    static long clusterId(ProcessFlags flags) {
        return MemberIds.cluster(memberIds(flags));
    }

    private static Set<Long> memberIds(ProcessFlags flags) {
        return flags.getInitialMembersList().stream()
                .map(name -> memberId(name, flags))
                .collect(Collectors.toSet());
    }

    private static long memberId(String name, ProcessFlags flags) {
        return MemberIds.initial(List.of(name), "," + flags.getToken());
    }

    private static long hash(Member member, long disk) {
        return MemberIds.initial(member.getPeerURLsList(), "," + member.getName() + "," + disk);
    }

    private static long incarnationId(Collection<Member> members, Map<Long, Long> disks) {
        return MemberIds.cluster(members.stream()
                .map(member -> hash(member, disks.getOrDefault(member.getID(), 0L)))
                .toList());
    }

    /** Returns the members in the initial entries of a cluster; empty if it has changed them since. */
    static List<Member> initialMembers(ClusterDescription cluster) {
        var initialDisks = cluster.incarnation().initialDisks();
        var initial = cluster.members().stream()
                .filter(member -> initialDisks.containsKey(member.getID()))
                .map(member ->
                        member.toBuilder().clearClientURLs().clearIsLearner().build())
                .toList();
        return incarnationId(initial, initialDisks) == cluster.incarnationId() ? initial : List.of();
    }

    private Member add(ProcessFlags process, long itsDisk) {
        var member = Member.newBuilder()
                .setID(memberId(process.getName(), flags))
                .setName(process.getName())
                .addAllPeerURLs(process.getPeerUrlsList())
                .build();
        members.put(member.getID(), member);
        disks.put(member.getID(), itsDisk);
        return member;
    }

    int round() {
        return protocol.round();
    }

    /** @param confirm false to withhold the proposal, without which no peer can bootstrap */
    Bootstrapping response(boolean confirm) {
        var own = protocol.response();
        return new Bootstrapping(own.clusterId(), own.memberId(), disk, confirm ? own.proposal() : Map.of());
    }

    /** Handles the response of another process with the same token and initial members. */
    void onResponse(int round, ProcessFlags sender, Bootstrapping response) {
        if (round != round()
                || protocol.isBootstrapped()
                || !flags.getInitialMembersList().contains(sender.getName())) return;
        var member = add(sender, response.disk());
        protocol.onResponse(
                round,
                new Bootstrapping(
                        clusterId(flags), member.getID(), hash(member, response.disk()), response.proposal()));
    }

    /** Returns whether all disks known so far are initial disks of that incarnation. */
    boolean resumes(Incarnation incarnation) {
        return incarnation.initialDisks().entrySet().containsAll(disks.entrySet());
    }

    /** Returns the new cluster, or null until all initial members have agreed. */
    ManagedStart.@Nullable Accepted result(long nowMillis) {
        if (!protocol.isBootstrapped()) return null;
        var incarnation = new Incarnation(incarnationId(members.values(), disks), nowMillis, disks);
        return new ManagedStart.Accepted(
                memberId(flags.getName(), flags),
                clusterId(flags),
                MemberConfig.Start.BOOTSTRAP,
                List.copyOf(members.values()),
                incarnation);
    }
}
