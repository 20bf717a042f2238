package io.actd.pekko.grpc;

import static io.actd.pekko.grpc.Calls.await;
import static io.actd.pekko.grpc.Calls.bytes;
import static io.actd.pekko.grpc.Calls.failure;
import static io.actd.pekko.grpc.Calls.get;
import static io.actd.pekko.grpc.Calls.keepAlive;
import static io.actd.pekko.grpc.Calls.put;
import static io.actd.pekko.grpc.Calls.watch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdMember;
import io.actd.junit5.ActdTest;
import io.actd.protocol.api.AuthClient;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.ClusterClient;
import io.actd.protocol.api.KVClient;
import io.actd.protocol.api.LeaseClient;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.MaintenanceClient;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.WatchClient;
import io.actd.protocol.election.CampaignRequest;
import io.actd.protocol.election.ElectionClient;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ExtensionClient;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthClient;
import io.actd.protocol.lock.LockClient;
import io.actd.protocol.lock.LockRequest;
import io.actd.testkit.Polling;
import io.grpc.Status;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.grpc.GrpcChannel;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls three members, which the clients find through Pekko Discovery. */
@ActdTest(members = 3)
@Tag("slow")
class ClientsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static ActorSystem system;

    private GrpcChannel channel;
    private KVClient kv;

    @BeforeAll
    static void startSystem(ActdCluster cluster) {
        var endpoints = cluster.members().stream()
                .map(member -> "{ host = \"127.0.0.1\", port = "
                        + URI.create(member.url()).getPort() + " }")
                .collect(Collectors.joining(", "));
        system = ActorSystem.create("clients", ConfigFactory.load(ConfigFactory.parseString("""
                pekko.discovery.config.services.members.endpoints = [%s]
                pekko.grpc.client.store {
                  service-discovery { mechanism = config, service-name = members }
                  use-tls = false
                }
                """.formatted(endpoints))));
    }

    @AfterAll
    static void stopSystem() {
        system.terminate();
        await(system.getWhenTerminated());
    }

    @BeforeEach
    void connect() {
        channel = GrpcChannel.apply(ActdGrpcSettings.fromConfig("store", system), system);
        kv = KVClient.create(channel, system);
    }

    @AfterEach
    void disconnect() {
        channel.closeCS();
    }

    @Test
    void servicesAboutTheCluster_respond() {
        var members = await(ClusterClient.create(channel, system).memberList(MemberListRequest.getDefaultInstance()));
        assertEquals(3, members.getMembersCount());
        var status = await(MaintenanceClient.create(channel, system).status(StatusRequest.getDefaultInstance()));
        assertEquals(members.getHeader().getClusterId(), status.getHeader().getClusterId());
        var auth = await(AuthClient.create(channel, system).authStatus(AuthStatusRequest.getDefaultInstance()));
        assertFalse(auth.getEnabled());
        var health = await(HealthClient.create(channel, system).check(HealthCheckRequest.getDefaultInstance()));
        assertEquals(ServingStatus.SERVING, health.getStatus());
        var extension = ExtensionClient.create(channel, system);
        var report = await(extension.clusterStatus(ClusterStatusRequest.getDefaultInstance()));
        assertEquals(3, report.getMembersCount());
    }

    @Test
    void watchStream_getsEvents() {
        try (var stream = Calls.openWatch(WatchClient.create(channel, system), system)) {
            assertTrue(stream.ask(watch("watched")).getCreated());
            for (var value : List.of("first", "second")) {
                await(kv.put(put("watched", value)));
                assertEquals(bytes(value), stream.next().getEvents(0).getKv().getValue());
            }
        }
    }

    @Test
    void keepAliveStream_renewsTheLease() {
        long lease = grant();
        try (var stream = Calls.openKeepAlive(LeaseClient.create(channel, system), system)) {
            for (int i = 0; i < 3; i++) {
                assertEquals(600, stream.ask(keepAlive(lease)).getTTL());
            }
        }
    }

    @Test
    void campaign_isObserved() {
        var election = ElectionClient.create(channel, system);
        var campaign = CampaignRequest.newBuilder().setName(bytes("chair")).setLease(grant());
        await(election.campaign(campaign.setValue(bytes("ada")).build()));
        var leaders = election.observe(
                LeaderRequest.newBuilder().setName(bytes("chair")).build());
        assertEquals(
                bytes("ada"),
                await(leaders.runWith(Sink.head(), system)).getKv().getValue());
    }

    @Test
    void rangeAboveTheDefaultLimitOfGrpc_arrivesWhole() {
        var value = "x".repeat(1 << 20);
        for (int i = 0; i < 5; i++) await(kv.put(put("large/" + i, value)));
        var all = await(
                kv.range(get("large/").toBuilder().setRangeEnd(bytes("large0")).build()));
        assertEquals(5, all.getKvsCount());
        assertEquals(bytes(value), all.getKvs(4).getValue());
    }

    @Test
    void discovery_usesAllMembers() {
        awaitResponsesOf(3);
    }

    @Test
    void memberIsDown_callsGoToTheOthers(ActdCluster cluster) {
        follower(cluster).kill();
        awaitResponsesOf(2);
        for (int i = 0; i < 6; i++) await(kv.put(put("down", "value")));
        assertEquals(6, await(kv.range(get("down"))).getKvs(0).getVersion());
    }

    @Test
    void memberIsCutOff_refusedCallsGoToTheOthers(ActdCluster cluster) {
        await(kv.put(put("cut", "value")));
        awaitResponsesOf(3);
        follower(cluster).partition();
        for (int i = 0; i < 6; i++) assertEquals(1, await(kv.range(get("cut"))).getCount());
    }

    @Test
    void memberIsCutOff_openKeepAliveStreamMovesToAnother(ActdCluster cluster) {
        var renewal = keepAlive(grant());
        awaitResponsesOf(3);
        var leases = LeaseClient.create(channel, system);
        var streams = new HashMap<Long, Calls.Stream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>>();
        for (int i = 0; i < 3; i++) {
            var stream = Calls.openKeepAlive(leases, system);
            streams.put(stream.ask(renewal).getHeader().getMemberId(), stream);
        }
        assertEquals(3, streams.size());

        follower(cluster).partition();

        for (var stream : streams.values()) {
            assertEquals(600, stream.ask(renewal).getTTL());
            stream.close();
        }
    }

    @Test
    void connectionBreaksAfterACallHadAnEffect_callIsNotRepeated(ActdCluster cluster) {
        var lock = LockRequest.newBuilder().setName(bytes("door"));
        await(LockClient.create(channel, system).lock(lock.setLease(grant()).build()));
        var firstMember = ActdGrpcSettings.fromConfig("store", system).withLoadBalancingPolicy("pick_first");
        var waiter = LockClient.create(firstMember, system);
        var waiting = waiter.lock(lock.setLease(grant()).build());
        var queue = get("door/").toBuilder().setRangeEnd(bytes("door0")).build();
        Polling.await("the key of the waiter", TIMEOUT, () -> Optional.of(await(kv.range(queue)))
                .filter(keys -> keys.getCount() == 2));

        cluster.members().getFirst().kill();

        assertEquals(Status.Code.UNAVAILABLE, failure(waiting).getCode());
        waiter.close();
    }

    @Test
    void credentialsWhileAuthenticationIsOff_areNotNeeded() {
        var settings = ConfigFactory.parseString("user = ada, password = secret")
                .withFallback(system.settings().config().getConfig("pekko.grpc.client.store"));
        var client = KVClient.create(ActdGrpcSettings.fromConfig(settings, system), system);
        assertEquals(0, await(client.range(get("absent"))).getCount());
        client.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "user = ada | must be set together",
                "user = ada, password = secret, token-file = token | set either user and password, or token-file",
                "token-file = absent | cannot read the token file",
                "tls.certificate = ada.crt | must be set together",
                "tls.trusted-ca = absent | open absent: no such file",
                "tls.trusted-ca = ca.crt, use-tls = false | need use-tls = true",
                "backend = pekko-http | backend must be netty"
            })
    void unusableSettings_areRejected(String settings, String error) {
        var config = ConfigFactory.parseString("host = localhost, " + settings);
        var thrown = assertThrows(IllegalArgumentException.class, () -> ActdGrpcSettings.fromConfig(config, system));
        assertTrue(thrown.getMessage().contains(error), thrown.getMessage());
    }

    private long grant() {
        var request = LeaseGrantRequest.newBuilder().setTTL(600).build();
        return await(LeaseClient.create(channel, system).leaseGrant(request)).getID();
    }

    private void awaitResponsesOf(int members) {
        var seen = new HashSet<Long>();
        Polling.await("responses of " + members + " members", TIMEOUT, () -> {
            seen.add(await(kv.range(get("any"))).getHeader().getMemberId());
            return Optional.of(seen).filter(ids -> ids.size() == members);
        });
    }

    private static ActdMember follower(ActdCluster cluster) {
        var leader = cluster.leader();
        return cluster.members().stream()
                .filter(member -> member != leader)
                .findFirst()
                .orElseThrow();
    }
}
