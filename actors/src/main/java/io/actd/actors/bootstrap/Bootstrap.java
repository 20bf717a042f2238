package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.BootstrappingMember;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link BootstrapProtocol} among the initial members, all of which must write the same initial entries.
 *
 * <p>If the flags give only the names of the initial members, each member reports its own peer URLs. It may then
 * restart at another address during the bootstrap. So the members agree on a hash of each disk ID and its peer URLs,
 * instead of the disk ID alone.
 */
final class Bootstrap {
    private final boolean urlsFromFlags;

    private final long disk;
    private final long selfId;
    private final boolean initial;
    private final BootstrapProtocol protocol;

    /** By ID. Unless the flags have its peer URLs, a member has none until it has responded. */
    private final Map<Long, Member> members = new TreeMap<>(Long::compareUnsigned);

    private final Map<Long, Long> disks = new TreeMap<>();

    Bootstrap(StartFlags flags, long disk) {
        this.disk = disk;
        var all = flags.mode().initialMembers();
        this.urlsFromFlags = all.stream().anyMatch(member -> member.getPeerURLsCount() > 0);
        all.forEach(member -> members.put(member.getID(), member));
        var self = all.stream()
                .filter(member -> member.getName().equals(flags.name()))
                .findAny();
        this.initial = self.isPresent();
        this.selfId = self.map(Member::getID).orElse(0L);
        long agreed = initial ? add(selfId, flags.peerUrls(), disk) : disk;
        this.protocol = new BootstrapProtocol(ClusterDescription.idOf(all), selfId, agreed, members.keySet());
    }

    /** Records what an initial member says about itself, and returns the value that all must agree on. */
    private long add(long memberId, List<String> peerUrls, long itsDisk) {
        var member = Objects.requireNonNull(members.get(memberId));
        if (!urlsFromFlags) {
            member = member.toBuilder().clearPeerURLs().addAllPeerURLs(peerUrls).build();
        }
        members.put(memberId, member);
        disks.put(memberId, itsDisk);
        return hash(member, itsDisk);
    }

    private long hash(Member member, long itsDisk) {
        return urlsFromFlags
                ? itsDisk
                : MemberIds.initial(member.getPeerURLsList(), "," + member.getName() + "," + itsDisk);
    }

    private long incarnationId(Collection<Member> initialMembers, Map<Long, Long> initialDisks) {
        return MemberIds.cluster(initialMembers.stream()
                .map(member -> hash(member, initialDisks.getOrDefault(member.getID(), 0L)))
                .toList());
    }

    /**
     * Returns the members in the initial entries of a running cluster; empty if this process cannot reconstruct them.
     */
    List<Member> initialMembers(ClusterDescription cluster) {
        var initialDisks = cluster.incarnation().initialDisks();
        var candidates = (urlsFromFlags ? members.values() : cluster.members())
                .stream()
                        .filter(member -> initialDisks.containsKey(member.getID()))
                        .map(member -> member.toBuilder()
                                .clearClientURLs()
                                .clearIsLearner()
                                .build())
                        .toList();
        return incarnationId(candidates, initialDisks) == cluster.incarnation().id() ? candidates : List.of();
    }

    boolean isInitialMember() {
        return initial;
    }

    /** Returns the current {@link BootstrapProtocol#round}. */
    int round() {
        return protocol.round();
    }

    /**
     * Returns what this process tells the other initial members about its bootstrap.
     *
     * @param confirm false to withhold the proposal, without which no peer can bootstrap
     */
    BootstrappingMember response(boolean confirm) {
        var own = protocol.response().toBuilder().setDisk(disk);
        return (confirm ? own : own.clearProposal()).build();
    }

    /** Handles the response of another process that is bootstrapping the same cluster. */
    void onResponse(int round, ClusterInfoResponse response) {
        var other = response.getBootstrapping();
        long id = other.getMemberId();
        if (round != round() || protocol.isBootstrapped() || id == selfId || !members.containsKey(id)) return;
        long agreed = add(id, response.getFlags().getPeerUrlsList(), other.getDisk());
        protocol.onResponse(round, other.toBuilder().setDisk(agreed).build());
    }

    /**
     * Returns the sorted names of the other initial members that have sent none of these responses, with their URLs if
     * the flags have them.
     */
    List<String> missing(Collection<ClusterInfoResponse> responses) {
        var missing = new HashMap<>(members);
        missing.remove(selfId);
        responses.forEach(response -> missing.remove(response.getBootstrapping().getMemberId()));
        return missing.values().stream()
                .map(member ->
                        member.getName() + (urlsFromFlags ? "=" + String.join(",", member.getPeerURLsList()) : ""))
                .sorted()
                .toList();
    }

    /** Returns whether this is an initial member, and all disks known so far are initial disks of that incarnation. */
    boolean resumes(Incarnation incarnation) {
        return initial && incarnation.initialDisks().entrySet().containsAll(disks.entrySet());
    }

    /** Returns the new cluster, or null until all initial members have agreed. */
    @Nullable
    StartMember result(long nowMillis) {
        if (!protocol.isBootstrapped()) return null;
        var all = List.copyOf(members.values());
        var incarnation = new Incarnation(incarnationId(all, disks), nowMillis, disks);
        return new StartMember(selfId, ClusterDescription.idOf(all), MemberConfig.Start.BOOTSTRAP, all, incarnation);
    }
}
