package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.testkit.Etcd;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Drives one three-member cluster with etcdctl, from its bootstrap to the loss of its quorum. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class ClusterIT {
    private static final Pattern NO_LEADER_ERRORS =
            Pattern.compile("leader changed|no leader|request timed out|context deadline exceeded|unhealthy cluster");

    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static Members<ServerProcess> cluster;
    private static Path triggers;

    @BeforeAll
    static void bootstrap() {
        Etcd.binary("etcdctl"); // skips all steps, because one that is skipped halfway leaves a member down
        triggers = SERVERS.newDirectory();
        var configs = SERVERS.configureCluster(
                ServerUnderTest.underTest(), 3, "--snapshot-count=100", "--snapshot-catchup-entries=10");
        cluster = Members.start(
                SERVERS,
                configs.stream()
                        .map(config -> DegradedMember.configure(config, triggers))
                        .toList());
        cluster.member(0).put("by-m1", "v");
    }

    /** After the last steps at most one member runs, so there is nothing to compare. */
    @AfterEach
    void assertEqualHashes() {
        if (cluster.running().size() > 1) cluster.awaitEqualHashes();
    }

    @AfterAll
    static void forget() {
        cluster = null;
    }

    // ctl.md §5, M-1, M-2
    @Test
    @Order(1)
    void afterBootstrap_allMembersAgreeOnMembershipAndLeader() {
        cluster.inOneTerm(() -> {
            for (ServerProcess member : cluster.members()) {
                String list = out(member, "member", "list");
                assertEquals(3, list.lines().count(), list);
                assertTrue(list.lines().allMatch(line -> line.contains(", started, m")), list);
                assertEquals(list, out(cluster.member(0), "member", "list"));
            }
            String status = all("endpoint", "status").out();
            assertEquals(3, status.lines().count(), status);
            assertEquals(
                    1,
                    status.lines()
                            .filter(line -> line.contains(", true, false, "))
                            .count(),
                    status);
            assertEquals(0, all("endpoint", "health").exitCode());
            assertEquals(
                    3,
                    out(cluster.member(1), "endpoint", "status", "--cluster")
                            .lines()
                            .count());
        });
    }

    @Test
    @Order(2)
    void putAtOneMember_isReadableAtAll() {
        for (ServerProcess writer : cluster.members()) {
            String key = "by-" + writer.name();
            assertEquals("OK\n", out(writer, "put", key, "v"));
            for (ServerProcess reader : cluster.members()) assertEquals(key + "\nv\n", out(reader, "get", key));
        }
        // operations.md §8.2: each member counts all puts it applied, whichever member the client asked
        for (ServerProcess member : cluster.members()) {
            Await.until("puts of " + member.name(), () -> {
                long puts = member.puts();
                return puts >= 3 && page(member, "/metrics").contains("\netcd_mvcc_put_total " + puts + "\n");
            });
        }
    }

    @Test
    @Order(3)
    void leaderKilledAndRestarted_metricsFollow() {
        Assumptions.assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd 3.4 has not all of these");
        var metrics = new ClusterMetrics(cluster);
        metrics.assertRolesAndPeers();
        metrics.assertProposalsAreCounted();
        var restarted = metrics.assertLeaderRestartIsReported();
        assertEquals(TrialStart.ESTABLISHED, TrialStart.awaitVerdict(restarted));
    }

    // MT-12
    @Test
    @Order(4)
    void moveLeader_transfersLeadershipToTarget() {
        ServerProcess deposed = Await.value("leadership moves", ClusterIT::moveLeader);
        cluster.inOneTerm(() -> {
            ExternalCommand.Result rejected =
                    etcdctl(deposed.endpoint(), "move-leader", Long.toHexString(deposed.id()));
            assertTrue(rejected.all().contains("no leader endpoint given"), rejected.all());
            try (EtcdClient client = deposed.connect()) {
                MoveLeaderRequest back =
                        MoveLeaderRequest.newBuilder().setTargetID(deposed.id()).build();
                assertEquals(
                        "FAILED_PRECONDITION: etcdserver: not leader",
                        assertThrows(
                                        StatusRuntimeException.class,
                                        () -> client.call(MaintenanceGrpc.getMoveLeaderMethod(), back))
                                .getMessage());
            }
        });
        assertEquals("OK\n", out(deposed, "put", "moved", "v"));
    }

    /**
     * Returns the previous leader; empty if the transfer was aborted, which is allowed, or if there was an election.
     */
    private static Optional<ServerProcess> moveLeader() {
        ServerProcess leader = cluster.leader();
        ServerProcess follower = cluster.follower();
        String target = Long.toHexString(follower.id());
        ExternalCommand.Result moved = all("move-leader", target);
        if (moved.exitCode() != 0) return Optional.empty();
        assertEquals(
                "Leadership transferred from " + Long.toHexString(leader.id()) + " to " + target + "\n", moved.out());
        return Optional.of(leader).filter(before -> cluster.leader() == follower);
    }

    // M-2, M-3, M-5, M-10, M-14, OP-30, OP-35, OP-36, OP-58
    @Test
    @Order(5)
    void newLearner_joinsIsPromotedAndExitsWhenRemoved() {
        ServerProcess any = cluster.follower();
        ServerConfig free = SERVERS.configure(ServerUnderTest.underTest());
        // The request is rejected as unhealthy while the peer connections are new (OP-55).
        ExternalCommand.Result added = Await.pollSlowly("a learner is added", () -> Optional.of(
                        etcdctl(any.endpoint(), "member", "add", "m4", "--learner", "--peer-urls=" + free.peerUrl()))
                .filter(result -> result.exitCode() == 0));
        Matcher output = Pattern.compile("ETCD_INITIAL_CLUSTER=\"(.*)\"").matcher(added.out());
        assertTrue(output.find(), added.out());
        String id = added.out().replaceAll("(?s)^Member +([0-9a-f]+) .*", "$1");
        assertTrue(out(any, "member", "list").contains(id + ", unstarted, , " + free.peerUrl() + ", , true"));
        for (ServerProcess member : cluster.running()) {
            assertEquals(4, Await.retry("members", () -> memberCount(member, true)));
        }
        Await.until("a second learner is refused", () -> etcdctl(
                        any.endpoint(), "member", "add", "m5", "--learner", "--peer-urls=http://127.0.0.1:1")
                .all()
                .contains("etcdserver: too many learner members in cluster"));

        ServerProcess learner = SERVERS.launch(free.in(output.group(1), "m4", "--initial-cluster-state", "existing"));
        learner.awaitReady();
        assertEquals("by-m1\nv\n", out(learner, "get", "by-m1", "--consistency=s"));
        String rejected = etcdctl(learner.endpoint(), "get", "by-m1").all();
        assertTrue(rejected.contains("etcdserver: rpc not supported for learner"), rejected);
        assertTrue(out(learner, "endpoint", "status").contains(", false, true, "));
        String notReady = page(learner, "/readyz");
        assertTrue(notReady.contains("[-]non_learner failed: not supported for learner"), notReady);
        Await.until(
                "the learner is promoted",
                () -> isDone(etcdctl(any.endpoint(), "member", "promote", id), "can only promote a learner"));
        assertTrue(out(any, "member", "list").contains(id + ", started, m4, "));
        Await.until(
                "the new voter reads",
                () -> etcdctl(learner.endpoint(), "get", "by-m1").exitCode() == 0);
        assertEquals("OK\n", out(learner, "put", "by-m4", "v"));
        assertEquals("by-m4\nv\n", out(any, "get", "by-m4"));

        Await.until(
                "the fourth is removed",
                () -> isDone(etcdctl(any.endpoint(), "member", "remove", id), "member not found"));
        assertEquals(0, learner.awaitExit());
        learner.log().await("the member has been permanently removed from the cluster", Await.TIMEOUT);
        assertEquals(3, out(any, "member", "list").lines().count());
    }

    @Test
    @Order(6)
    void degradedMember_goClientContinuesOnTheOthers() throws IOException {
        Assumptions.assumeTrue(
                ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd keeps the clients of a slow member");
        new DegradedMember(cluster, triggers).assertGoClientContinuesOnTheOthers();
    }

    @Test
    @Order(7)
    void memberIsRemovedWhileItIsDown_logsThatAtItsNextStart() {
        ServerProcess removed = cluster.member(2);
        var remove = MemberRemoveRequest.newBuilder().setID(removed.id()).build();
        removed.kill9();
        cluster.leader().callUntilDone(ClusterGrpc.getMemberRemoveMethod(), remove, "member not found");
        for (ServerProcess member : cluster.running()) member.get("by-m1"); // waits until it has applied the removal

        assertEquals(TrialStart.REMOVED, TrialStart.run(removed));
        for (ServerProcess member : cluster.running()) {
            assertEquals(Optional.empty(), member.log().find(line -> line.contains(TrialStart.REMOVED)));
        }
    }

    // LM-1, MD-2, RG-3
    @Test
    @Order(8)
    void quorumLost_servesOnlySerializableReads() {
        ServerProcess survivor = cluster.member(1);
        cluster.member(0).kill9();
        Await.until("no leader is known", () -> survivor.status()
                .filter(status -> status.getLeader() == 0)
                .isPresent());
        // The put, the health check and the linearizable list all wait for a timeout.
        var proposal = CompletableFuture.runAsync(
                () -> {
                    if (ServerUnderTest.underTest() == ServerUnderTest.ACTD) {
                        ClusterMetrics.assertProposalWithoutMajorityFails(survivor);
                    }
                },
                Thread::startVirtualThread);

        assertEquals("by-m1\nv\n", out(survivor, "get", "by-m1", "--consistency=s"));
        var health = List.of(Etcd.binary("etcdctl"), "--endpoints", survivor.endpoint(), "endpoint", "health");
        var shortTimeout = Map.of("ETCDCTL_COMMAND_TIMEOUT", "2s"); // etcdctl retries until then
        assertEquals(1, ExternalCommand.run(health, shortTimeout, "").exitCode());
        assertEquals(2, memberCount(survivor, false));
        assertEquals(
                "UNAVAILABLE: etcdserver: request timed out",
                assertThrows(StatusRuntimeException.class, () -> memberCount(survivor, true))
                        .getMessage());
        assertRequireLeaderCallsFail(survivor);
        proposal.join();
    }

    @Test
    @Order(9)
    void otherClusterAtThePeersAddress_memberLogsTheMismatchAtItsNextStart() {
        cluster.members().forEach(ServerProcess::kill9);
        ServerConfig peer = cluster.member(0).config();
        ServerConfig empty = peer.with(SERVERS.newDirectory().resolve("data"), peer.clientPort(), peer.peerPort());
        SERVERS.launch(empty.in("", peer.name())).awaitReady();

        assertEquals(TrialStart.OTHER_CLUSTER, TrialStart.run(cluster.member(1)));
    }

    /** Whether the change was made, now or by an earlier attempt whose response was lost. */
    private static boolean isDone(ExternalCommand.Result change, String ifBefore) {
        return change.exitCode() == 0 || change.all().contains(ifBefore);
    }

    private static int memberCount(ServerProcess member, boolean linearizable) {
        try (EtcdClient client = member.connect()) {
            MemberListRequest list =
                    MemberListRequest.newBuilder().setLinearizable(linearizable).build();
            return client.call(ClusterGrpc.getMemberListMethod(), list).getMembersCount();
        }
    }

    // MD-2
    private static void assertRequireLeaderCallsFail(ServerProcess member) {
        Metadata required = new Metadata();
        required.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        try (EtcdClient client = member.connect()) {
            Channel channel =
                    ClientInterceptors.intercept(client.channel(), MetadataUtils.newAttachHeadersInterceptor(required));
            RangeRequest range = RangeRequest.newBuilder()
                    .setKey(EtcdClient.bytes("by-m1"))
                    .setSerializable(true)
                    .build();
            WatchCreateRequest create = WatchCreateRequest.newBuilder()
                    .setKey(EtcdClient.bytes("by-m1"))
                    .build();
            assertNoLeaderError(channel, KVGrpc.getRangeMethod(), range);
            assertNoLeaderError(
                    channel,
                    WatchGrpc.getWatchMethod(),
                    WatchRequest.newBuilder().setCreateRequest(create).build());
            assertNoLeaderError(
                    channel,
                    LeaseGrpc.getLeaseKeepAliveMethod(),
                    LeaseKeepAliveRequest.newBuilder().setID(1).build());
        }
    }

    private static <Q, R> void assertNoLeaderError(Channel channel, MethodDescriptor<Q, R> method, Q request) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertEquals(
                "UNAVAILABLE: etcdserver: no leader",
                assertThrows(StatusRuntimeException.class, () -> ClientCalls.blockingServerStreamingCall(
                                        channel, method, options, request)
                                .next())
                        .getMessage());
    }

    private static String page(ServerProcess member, String path) {
        return ExternalCommand.run(List.of("curl", "-sS", "http://" + member.endpoint() + path), Map.of(), "")
                .out();
    }

    /** The output of a command at one member. The command must succeed, except during an election. */
    private static String out(ServerProcess member, String... command) {
        return Await.value(String.join(" ", command), () -> {
            ExternalCommand.Result result = etcdctl(member.endpoint(), command);
            boolean again = result.exitCode() != 0
                    && NO_LEADER_ERRORS.matcher(result.all()).find();
            if (!again) assertEquals(0, result.exitCode(), result::all);
            return again ? Optional.empty() : Optional.of(result.out());
        });
    }

    /** Runs a command with all members as endpoints. */
    private static ExternalCommand.Result all(String... command) {
        return etcdctl(cluster.endpoints(), command);
    }

    private static ExternalCommand.Result etcdctl(String endpoints, String... command) {
        List<String> args = new ArrayList<>(List.of(Etcd.binary("etcdctl"), "--endpoints", endpoints));
        args.addAll(List.of(command));
        return ExternalCommand.run(args, Map.of(), "");
    }
}
