package io.actd.node.config;

import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.member.MemberConfig.Start;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.Url;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.state.cluster.MemberIds;
import io.actd.protocol.api.Member;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The cluster to bootstrap or join, as given by {@code --initial-cluster}. Validation errors use etcd's messages. */
public final class InitialCluster {
    private final NodeConfig config;
    private final Map<String, List<Url>> urlsByName;

    private InitialCluster(NodeConfig config) {
        this.config = config;
        this.urlsByName = config.bootstrap().initialCluster();
    }

    /**
     * Runs all checks that need no other member (spec OP-33 a to d, OP-35).
     *
     * @throws ConfigException if the flags contradict each other
     */
    public static InitialCluster of(NodeConfig config) throws ConfigException {
        var cluster = new InitialCluster(config);
        cluster.check();
        return cluster;
    }

    private void check() throws ConfigException {
        if (urlsByName.isEmpty()) throw new ConfigException("initial cluster unset and no discovery endpoints found");
        var own = urlsByName.get(config.name());
        if (own == null) {
            throw new ConfigException(
                    "couldn't find local name \"" + config.name() + "\" in the initial cluster configuration");
        }
        checkDuplicates();
        // A joining member's URLs are those it was added with, whatever it advertises now.
        if (!config.bootstrap().existing()) checkAdvertised(own);
    }

    private void checkDuplicates() throws ConfigException {
        var seen = new HashSet<String>();
        for (var urls : urlsByName.values()) {
            for (var url : urls) {
                if (!seen.add(url.text())) throw new ConfigException("initial cluster " + this + " has duplicate url");
            }
        }
    }

    private void checkAdvertised(List<Url> own) throws ConfigException {
        var advertised = config.urls().advertisedPeers();
        if (new HashSet<>(MemberIdentity.texts(own)).equals(new HashSet<>(MemberIdentity.texts(advertised)))) return;
        try {
            var inCluster = Hosts.resolve(own);
            var advertisedAddresses = Hosts.resolve(advertised);
            if (inCluster.equals(advertisedAddresses)) return;
            var missing = new HashSet<>(inCluster);
            missing.removeAll(advertisedAddresses);
            var advertisedText = String.join(",", MemberIdentity.texts(advertised));
            var ownText = own.stream().map(u -> config.name() + "=" + u).collect(Collectors.joining(","));
            throw new ConfigException(
                    missing.isEmpty()
                            ? "--initial-advertise-peer-urls has " + advertisedText
                                    + " but missing from --initial-cluster=" + ownText
                            : "--initial-cluster has " + ownText + " but missing from --initial-advertise-peer-urls="
                                    + advertisedText);
        } catch (UnknownHostException e) {
            throw new ConfigException("failed to resolve " + e.getMessage() + " to match --initial-cluster");
        }
    }

    /**
     * Checks the flags of the first start after a restore. Flags that name a single member are accepted, as in etcd. So
     * are flags that name a subset of the restored members, as those of a cluster that has grown do.
     *
     * @throws ConfigException if the flags name several members, and the restored data lacks one of them or belongs to
     *     a different one
     */
    public static void checkRestored(NodeConfig config, MarkerFile.Members restored) throws ConfigException {
        var flags = new InitialCluster(config);
        if (flags.urlsByName.size() < 2 || config.bootstrap().forceNew()) return;
        var own = flags.urlsByName.getOrDefault(config.name(), config.urls().advertisedPeers());
        boolean same = isSameAddresses(restored.ownUrls(), own)
                && flags.urlsByName.values().stream().allMatch(given -> restored.peerUrls().values().stream()
                        .anyMatch(urls -> isSameAddresses(urls, given)));
        if (same) return;
        throw new ConfigException(config.dataDir() + " was restored as member " + restored.self() + " of the cluster "
                + restored.initialCluster() + ", but the flags start member " + config.name() + " of " + flags
                + ". Restore again into an empty directory with --name=" + config.name() + " --initial-cluster=" + flags
                + " --initial-advertise-peer-urls=" + String.join(",", MemberIdentity.texts(own))
                + " --initial-cluster-token=" + config.bootstrap().token());
    }

    /** Returns the peer URLs of each other member, sorted. */
    public List<List<String>> peerUrls() {
        return urlsByName.entrySet().stream()
                .filter(member -> !member.getKey().equals(config.name()))
                .map(member ->
                        member.getValue().stream().map(Url::text).sorted().toList())
                .sorted(Comparator.comparing(List::getFirst))
                .toList();
    }

    /** Returns whether {@code --initial-cluster-state} is {@code existing}. */
    public boolean isExisting() {
        return config.bootstrap().existing();
    }

    /** Returns whether a member that lost its disk may rejoin without operator action. */
    public boolean replacesLostDisks() {
        return config.bootstrap().replaceLostDisks();
    }

    /** Returns this member's identity as an initial member. All initial members compute the same IDs (spec OP-38). */
    public MemberIdentity bootstrapIdentity() {
        var all = initialMembers();
        var own = all.stream()
                .filter(member -> member.getName().equals(config.name()))
                .findFirst()
                .orElseThrow();
        var self = own.toBuilder()
                .addAllClientURLs(MemberIdentity.texts(config.urls().advertisedClients()))
                .build();
        var start = config.bootstrap().forceNew() ? Start.FORCE_NEW_CLUSTER : Start.BOOTSTRAP;
        return new MemberIdentity(
                self, MemberIds.cluster(all.stream().map(Member::getID).toList()), start, all);
    }

    private List<Member> initialMembers() {
        return urlsByName.entrySet().stream()
                .map(member -> initialMember(member.getKey(), MemberIdentity.texts(member.getValue())))
                .sorted((a, b) -> Long.compareUnsigned(a.getID(), b.getID()))
                .toList();
    }

    private Member initialMember(String name, List<String> peerUrls) {
        return Member.newBuilder()
                .setID(MemberIds.initial(peerUrls, config.bootstrap().token()))
                .setName(name)
                .addAllPeerURLs(peerUrls.stream().sorted().toList())
                .build();
    }

    /**
     * Returns this member's identity in a running cluster: the member with the peer URLs that {@code --initial-cluster}
     * gives for this name (spec OP-35).
     *
     * @throws ConfigException if the cluster's members differ from {@code --initial-cluster}, or too many are learners
     */
    public MemberIdentity joinIdentity(ClusterDescription running) throws ConfigException {
        if (running.members().size() != urlsByName.size()) {
            throw new ConfigException("error validating peerURLs " + running + ": member count is unequal");
        }
        var unmatched = new ArrayList<>(urlsByName.entrySet());
        Member own = null;
        for (var member : running.members()) {
            var match = unmatched.stream()
                    .filter(given -> isSameAddresses(member.getPeerURLsList(), given.getValue()))
                    .findFirst()
                    .orElse(null);
            if (match == null) {
                throw new ConfigException("error validating peerURLs " + running
                        + ": PeerURLs: no match found for existing member (" + MemberIds.hex(member.getID()) + ", "
                        + member.getPeerURLsList() + "), last resolver error (none)");
            }
            unmatched.remove(match);
            if (match.getKey().equals(config.name())) own = member;
        }
        long learners = running.members().stream().filter(Member::getIsLearner).count();
        if (learners > config.member().reconfiguration().maxLearners()) { // spec OP-36
            throw new ConfigException("membership: too many learner members in cluster");
        }
        if (own == null) throw new IllegalStateException("as many members as names, all matched, but none is this one");
        return joinIdentity(running, own);
    }

    /**
     * Returns the member of a running cluster that has the peer URLs given for this name in {@code --initial-cluster},
     * or null.
     */
    public @Nullable Member self(ClusterDescription running) {
        var own = urlsByName.getOrDefault(config.name(), List.of());
        return running.members().stream()
                .filter(member -> isSameAddresses(member.getPeerURLsList(), own))
                .findFirst()
                .orElse(null);
    }

    /** Returns the identity with which this process joins as {@code member}, with an empty log. */
    public MemberIdentity joinIdentity(ClusterDescription running, Member member) {
        return new MemberIdentity(
                MemberIdentity.self(config, member.getID()), running.id(), Start.JOIN, List.copyOf(running.members()));
    }

    private static boolean isSameAddresses(Collection<String> peerUrls, List<Url> given) {
        if (new HashSet<>(peerUrls).equals(new HashSet<>(MemberIdentity.texts(given)))) return true;
        try {
            return Hosts.resolveAll(peerUrls).equals(Hosts.resolve(given));
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** {@code name=url,name=url}, sorted. */
    @Override
    public String toString() {
        return urlsByName.entrySet().stream()
                .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
                .sorted()
                .collect(Collectors.joining(","));
    }
}
