package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member whose store does not keep up serves what it can, and reports its problem (docs/operations/slow-members.md).
 */
@Tag("slow")
@Timeout(300)
class DegradedMemberTest {
    private static final String APPLIER = "actor-applier";
    private static final String FLUSH = "backend-before-flush";
    private static final String KEY = "{\"key\":\"aw==\"}";
    private static final String BEHIND = EtcdError.MEMBER_BEHIND.text();

    private record Running(Node node, Failpoints failpoints, String url) {}

    @TempDir
    Path dir;

    /** The leader comes first. */
    private final List<Running> members = new ArrayList<>();

    private final List<Runnable> cleanups = new ArrayList<>();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @AfterEach
    void stop() {
        cleanups.forEach(Runnable::run);
        http.shutdownNow();
        members.forEach(member -> member.node.stop());
    }

    @Test
    void stalledFollower_refusesOnlyWhatItCannotServeAndRecoversRepeatedly() throws Exception {
        start(true);
        var slow = members.get(1);
        var kv = KVGrpc.newBlockingStub(connect(slow));
        var get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
        send(slow, "/v3/lease/grant", "{\"TTL\":600,\"ID\":1}");

        var waiter = waitForALock(slow);
        for (int round = 0; round < 2; round++) {
            var repair = hang(slow, APPLIER);
            awaitRefusals(slow);

            assertContains(BEHIND, assertUnavailable(() -> kv.range(get.build())));
            assertTrue(kv.range(get.clone().setSerializable(true).build()).hasHeader());
            assertResponse(200, "600", send(slow, "/v3/lease/keepalive", "{\"ID\":1}"));
            assertReportsItsProblem(slow);
            if (round == 0) send(members.getFirst(), "/v3/lease/revoke", "{\"ID\":2}");
            repair.run();
            awaitStatus(slow, "/readyz", 200);
            assertEquals(1, kv.range(get.build()).getCount());
        }
        assertResponse(200, "was no longer degraded", diagnose(slow));
        assertResponse(200, "key", waiter.join()); // it has kept its place during the stall
    }

    /** Takes a lock with lease 2, and returns the response to a second client, which waits for it at this member. */
    private CompletableFuture<HttpResponse<String>> waitForALock(Running member) {
        var leader = members.getFirst();
        for (int lease = 2; lease <= 3; lease++) send(leader, "/v3/lease/grant", "{\"TTL\":600,\"ID\":" + lease + "}");
        send(leader, "/v3/lock/lock", "{\"name\":\"bA==\",\"lease\":2}");
        var waiter = http.sendAsync(
                request(member, "/v3/lock/lock", "{\"name\":\"bA==\",\"lease\":3}"),
                HttpResponse.BodyHandlers.ofString());
        var queue = "{\"key\":\"bA==\",\"range_end\":\"bQ==\"}";
        awaitWhileWriting(
                "two keys", () -> send(member, "/v3/kv/range", queue).body().contains("\"count\":\"2\""));
        return waiter;
    }

    private void awaitRefusals(Running slow) {
        awaitWhileWriting("the member refuses calls", () -> slow.node.member().serviceError() != null);
    }

    private void assertReportsItsProblem(Running slow) {
        for (var path : List.of("/readyz", "/health")) assertResponse(503, BEHIND, send(slow, path, ""));
        for (var path : List.of("/livez", "/health?serializable=true", "/version")) {
            assertResponse(200, "", send(slow, path, ""));
        }
        assertResponse(200, "\nactd_out_of_service 1", send(slow, "/metrics", ""));
        assertResponse(200, BEHIND, send(slow, "/v3/maintenance/status", "{}"));
        assertResponse(200, "degraded-member", diagnose(slow));
        assertResponse(200, "became degraded", diagnose(slow));
    }

    @Test
    void leaderWithHangingStore_handsOverAndIsNotAlive() throws Exception {
        start(true, Duration.ofSeconds(2)); // the first leader must outlast a pause of this JVM
        var slow = members.get(0);
        Collections.rotate(members, 1);
        var repair = hang(slow, FLUSH);
        awaitStatus(slow, "/livez", 503);
        assertResponse(503, "its store hangs", send(slow, "/health?serializable=true", ""));
        awaitWhileWriting("the handover", () -> diagnose(slow).body().contains("slow-leader"));
        repair.run();
        awaitStatus(slow, "/readyz", 200);
    }

    @Test
    void twoStalledMembers_bothSendTheirClientsToTheThird() throws Exception {
        start(true);

        members.subList(1, 3).forEach(member -> hang(member, APPLIER));

        members.subList(1, 3).forEach(this::awaitRefusals);
        assertResponse(200, "ok", send(members.getFirst(), "/readyz", ""));
    }

    @Test
    void avoidanceIsOff_slowMemberKeepsItsClients() throws Exception {
        start(false);
        hang(members.get(1), APPLIER);
        assertKeepsItsClients(members.get(1));
    }

    @Test
    void storeHangsWhileAnotherMemberIsDown_isNotAliveButStillServes() throws Exception {
        start(true);
        members.get(2).node.stop();
        hang(members.get(1), FLUSH);
        awaitStatus(members.get(1), "/livez", 503);
        assertResponse(200, "revision", send(members.get(1), "/v3/kv/put", KEY));
    }

    private void assertKeepsItsClients(Running slow) {
        var member = slow.node.member();
        awaitWhileWriting("a lag of ten election timeouts", () -> {
            var report = member.connections().healthOf(member.memberId());
            return report.measured().getStoreMillis() > 5000;
        });
        assertNull(member.serviceStatus().fitness().whyNotReady());
        var read = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("absent"))
                .setSerializable(true);
        assertEquals(
                0, KVGrpc.newBlockingStub(connect(slow)).range(read.build()).getCount());
    }

    private void start(boolean avoidsSlowMembers) throws Exception {
        start(avoidsSlowMembers, Duration.ofMillis(500));
    }

    private void start(boolean avoidsSlowMembers, Duration electionTimeout) throws Exception {
        var peers = Arrays.stream(Ports.free(3))
                .mapToObj(port -> "http://127.0.0.1:" + port)
                .toList();
        var cluster = "m0=" + peers.get(0) + ",m1=" + peers.get(1) + ",m2=" + peers.get(2);
        var starts = new ArrayList<Future<Running>>();
        try (var threads = Executors.newCachedThreadPool()) {
            for (int i = 0; i < peers.size(); i++) {
                var url = "http://127.0.0.1:" + Ports.free();
                var flags = MemberFlags.of("m" + i, dir.resolve("m" + i), url, peers.get(i), cluster);
                flags.put("election-timeout", Long.toString(electionTimeout.toMillis()));
                flags.put("avoid-slow-members", Boolean.toString(avoidsSlowMembers));
                var failpoints = new Failpoints();
                failpoints.arm(APPLIER, name -> {}); // otherwise the actors have no failpoints
                starts.add(threads.submit(() -> new Running(
                        Node.start(NodeConfig.parse(flags), failpoints, (exit, reason) -> {}), failpoints, url)));
            }
        }
        for (var start : starts) members.add(start.get());
        var leader = Polling.await("a leader", Duration.ofMinutes(1), () -> members.stream()
                .filter(member -> member.node.isLeader())
                .findAny());
        Collections.swap(members, 0, members.indexOf(leader));
    }

    /** Returns the action that ends the fault. */
    private Runnable hang(Running member, String failpoint) {
        var repaired = new CompletableFuture<Boolean>();
        member.failpoints.arm(failpoint, name -> repaired.join());
        cleanups.add(() -> repaired.complete(true));
        return cleanups.getLast();
    }

    private ManagedChannel connect(Running member) {
        var channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", URI.create(member.url).getPort())
                .usePlaintext()
                .userAgent("actd-test")
                .build();
        cleanups.add(channel::shutdownNow);
        return channel;
    }

    private void awaitWhileWriting(String what, BooleanSupplier condition) {
        Polling.await(what, Duration.ofMinutes(1), Duration.ofMillis(200), () -> {
            send(members.getFirst(), "/v3/kv/put", KEY);
            return Optional.of(what).filter(same -> condition.getAsBoolean());
        });
    }

    private void awaitStatus(Running member, String path, int status) {
        awaitWhileWriting(status + " from " + path, () -> send(member, path, "").statusCode() == status);
    }

    private HttpResponse<String> diagnose(Running member) {
        return send(member, "/v3/actd/diagnose", "{}");
    }

    private HttpResponse<String> send(Running member, String path, String body) {
        return http.sendAsync(request(member, path, body), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /** Returns a GET request if the body is empty. */
    private static HttpRequest request(Running member, String path, String body) {
        var request = HttpRequest.newBuilder(URI.create(member.url + path));
        return (body.isEmpty() ? request : request.POST(HttpRequest.BodyPublishers.ofString(body))).build();
    }

    private static String assertUnavailable(Executable call) {
        var status = assertThrows(StatusRuntimeException.class, call).getStatus();
        assertEquals(Status.Code.UNAVAILABLE, status.getCode());
        return status.toString();
    }

    private static void assertResponse(int status, String text, HttpResponse<String> response) {
        assertEquals(status, response.statusCode(), response.body());
        assertContains(text, response.body());
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
