package io.actd.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.member.MemberConfig.Start;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagTable;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.state.cluster.MemberIds;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Bootstrapping and joining clusters of several members (spec OP-33, OP-35, OP-38). */
class InitialClusterTest {
    private static final String THREE =
            "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3";

    private static InitialCluster cluster(String... args) throws Exception {
        return InitialCluster.of(NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of(args))));
    }

    private static InitialCluster joining() throws Exception {
        return cluster("--name=c", THREE, "--initial-cluster-state=existing");
    }

    private static Member member(long id, String... peerUrls) {
        return Member.newBuilder().setID(id).addAllPeerURLs(List.of(peerUrls)).build();
    }

    private static String joinError(ClusterDescription running) throws Exception {
        var joining = joining();
        return assertThrows(ConfigException.class, () -> joining.joinIdentity(running))
                .getMessage();
    }

    @Test
    void initialMembers_computeTheSameIds() throws Exception {
        var a = cluster("--name=a", THREE, "--initial-advertise-peer-urls=http://127.0.0.1:1")
                .bootstrapIdentity();
        var b = cluster("--name=b", THREE, "--initial-advertise-peer-urls=http://127.0.0.1:2")
                .bootstrapIdentity();
        assertEquals(a.members(), b.members());
        assertEquals(a.clusterId(), b.clusterId());
        assertEquals(3, a.members().size());
        assertEquals("b", b.self().getName());
        assertEquals(
                MemberIds.initial(List.of("http://127.0.0.1:2"), "etcd-cluster"),
                b.self().getID());
        assertEquals(Start.BOOTSTRAP, a.start());
    }

    @Test
    void restoredDirectory_acceptsOnlyMatchingFlags() throws Exception {
        var urls = Map.of(
                "a",
                List.of("http://127.0.0.1:1"),
                "b",
                List.of("http://127.0.0.1:2"),
                "c",
                List.of("http://127.0.0.1:3"));
        var restored = new MarkerFile.Members("a", urls);
        checkRestored(restored, "--name=a", THREE, "--initial-cluster-token=other");
        checkRestored(restored, "--name=a");
        checkRestored(restored, "--name=a", "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2");
        checkRestored(restored, "--name=b", THREE, "--force-new-cluster");
        assertThrows(ConfigException.class, () -> checkRestored(restored, "--name=b", THREE));
        assertThrows(ConfigException.class, () -> checkRestored(restored, "--name=a", THREE.replace(":3", ":4")));
        assertThrows(ConfigException.class, () -> checkRestored(restored, "--name=a", THREE + ",d=http://127.0.0.1:4"));
    }

    private static void checkRestored(MarkerFile.Members restored, String... args) throws Exception {
        InitialCluster.checkRestored(NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of(args))), restored);
    }

    @Test
    void anotherToken_isAnotherCluster() throws Exception {
        var at = "--initial-advertise-peer-urls=http://127.0.0.1:1";
        var one = cluster("--name=a", THREE, at).bootstrapIdentity();
        var other = cluster("--name=a", THREE, at, "--initial-cluster-token=x").bootstrapIdentity();
        assertEquals(false, one.clusterId() == other.clusterId());
        assertEquals(false, one.self().getID() == other.self().getID());
    }

    @Test
    void oneNameWithTwoUrls_isOneMember() throws Exception { // spec operations.md
        var cluster = cluster(
                "--name=a",
                "--initial-cluster=a=http://127.0.0.1:9,a=http://127.0.0.1:1,b=http://127.0.0.1:2",
                "--initial-advertise-peer-urls=http://127.0.0.1:1,http://127.0.0.1:9");
        var self = cluster.bootstrapIdentity().self();
        assertEquals(List.of("http://127.0.0.1:1", "http://127.0.0.1:9"), self.getPeerURLsList());
        assertEquals(
                List.of("http://127.0.0.1:2"),
                cluster.peerUrls().stream().map(List::getFirst).toList());
    }

    @Test
    void joiningMember_isIdentifiedByPeerUrls() throws Exception {
        var running = new ClusterDescription(
                7,
                "3.6.0",
                List.of(
                        member(1, "http://localhost:2"), // the same address under another name
                        member(2, "http://127.0.0.1:3"),
                        member(3, "http://127.0.0.1:1")));
        var identity = joining().joinIdentity(running);
        assertEquals(2, identity.self().getID());
        assertEquals("c", identity.self().getName());
        assertEquals(7, identity.clusterId());
        assertEquals(Start.JOIN, identity.start());
        assertEquals(running.members(), identity.members());
    }

    @Test
    void membershipDiffersFromFlags_isRejected() throws Exception {
        var two = new ClusterDescription(
                7, "", List.of(member(1, "http://127.0.0.1:1"), member(2, "http://127.0.0.1:2")));
        assertEquals(
                "error validating peerURLs {ClusterID:7 Members:["
                        + "&{ID:1 RaftAttributes:{PeerURLs:[http://127.0.0.1:1] IsLearner:false} Attributes:{Name: ClientURLs:[]}} "
                        + "&{ID:2 RaftAttributes:{PeerURLs:[http://127.0.0.1:2] IsLearner:false} Attributes:{Name: ClientURLs:[]}}"
                        + "] RemovedMemberIDs:[]}: member count is unequal",
                joinError(two));
        var mismatched = new ClusterDescription(
                7,
                "",
                List.of(
                        member(1, "http://127.0.0.1:1"),
                        member(2, "http://127.0.0.1:2"),
                        member(3, "http://127.0.0.1:4")));
        var text = joinError(mismatched);
        assertEquals(
                "PeerURLs: no match found for existing member (3, [http://127.0.0.1:4]), last resolver error (none)",
                text.substring(text.indexOf("PeerURLs: no match")));
    }

    @Test
    void moreLearnersThanAllowed_areNotJoined() throws Exception { // spec OP-36
        var learners = new ClusterDescription(
                7,
                "",
                List.of(
                        member(1, "http://127.0.0.1:1"),
                        learner(2, "http://127.0.0.1:2"),
                        learner(3, "http://127.0.0.1:3")));
        assertEquals("membership: too many learner members in cluster", joinError(learners));
        var allowed = cluster("--name=c", THREE, "--initial-cluster-state=existing", "--max-learners=2");
        assertEquals(3, allowed.joinIdentity(learners).self().getID());
    }

    private static Member learner(long id, String peerUrl) {
        return member(id, peerUrl).toBuilder().setIsLearner(true).build();
    }

    @Test
    void unresolvableHost_isRejected() { // spec OP-33 b
        var error = assertThrows(
                ConfigException.class,
                () -> cluster(
                        "--name=a",
                        "--initial-cluster=a=http://nowhere.invalid:1",
                        "--initial-advertise-peer-urls=http://127.0.0.1:1"));
        assertTrue(
                String.valueOf(error.getMessage())
                        .matches("failed to resolve nowhere\\.invalid.* to match --initial-cluster"),
                error.getMessage());
    }

    @Test
    void forceNewClusterFlag_selectsStartMode() throws Exception { // spec OP-52
        var config = NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of("--force-new-cluster")));
        assertEquals(
                Start.FORCE_NEW_CLUSTER, MemberIdentity.forRestart(config, 1, 2).start());
        assertEquals(
                Start.BOOTSTRAP,
                MemberIdentity.forRestart(NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of())), 1, 2)
                        .start());
    }
}
