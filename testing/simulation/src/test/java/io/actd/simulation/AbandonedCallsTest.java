package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.election.CampaignRequest;
import io.actd.protocol.lock.LockRequest;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A call that its client has given up must not undo what that client does next. */
class AbandonedCallsTest {
    private final OperatedCluster cluster = new OperatedCluster(1, false, 3);

    @BeforeEach
    void start() {
        cluster.start();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "true, 0.5", "false, 0", "false, 0.5"})
    void memberIsCutOff_onlyTheWriteWhoseCallerWaitsIsAppliedLater(boolean leads, double secondsUntilTheCalls) {
        var member = leads ? cluster.leader() : cluster.followers().getFirst();
        forEachLink(member, cluster.network::disconnect);
        cluster.runFor(secondsUntilTheCalls);

        var wanted = OperatedCluster.send(member, RpcRequest.of(put("wanted")));
        begin(member, put("abandoned")).run();
        cluster.runFor(2.5);
        forEachLink(member, cluster.network::reconnect);

        assertOnlyWantedIsApplied(wanted);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void handoverFails_onlyTheWriteWhoseCallerWaitsIsAppliedLater(boolean leads) {
        var target = cluster.followers().getLast();
        var member = leads ? cluster.leader() : cluster.followers().getFirst();
        forEachLink(target, cluster.network::disconnect);
        begin(
                cluster.leader(),
                MoveLeaderRequest.newBuilder().setTargetID(target.memberId()).build());

        var wanted = OperatedCluster.send(member, RpcRequest.of(put("wanted")));
        begin(member, put("abandoned")).run();

        assertOnlyWantedIsApplied(wanted);
    }

    @Test
    void keepAliveIsGivenUpAtACutOffMember_doesNotRenewTheLeaseLater() {
        assertKeepAliveHasNoEffect(follower -> begin(follower, keepAlive()).run());
    }

    @Test
    void keepAliveTimesOutAtACutOffMember_doesNotRenewTheLeaseLater() {
        assertKeepAliveHasNoEffect(follower -> begin(follower, RpcRequest.of(keepAlive()), Duration.ofSeconds(1)));
    }

    @Test
    void keepAliveIsRefusedAtACutOffMember_doesNotRenewTheLeaseLater() {
        assertKeepAliveHasNoEffect(
                follower -> begin(follower, RpcRequest.of(keepAlive()).withFailover(), Duration.ofHours(1)));
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void waitingCallIsGivenUpLate_otherCallOfTheLeaseKeepsTheLock(
            boolean campaigns, boolean abandonedComesSecond) { // spec LK-11
        var request = campaigns
                ? CampaignRequest.newBuilder().setName(bytes("l")).setLease(1).build()
                : lock();
        var follower = cluster.followers().getFirst();
        occupyLock();
        if (abandonedComesSecond) begin(cluster.leader(), request);
        var giveUp = begin(follower, request);
        forEachLink(follower, cluster.network::disconnect);

        releaseLock();
        cluster.callOnce(cluster.leader(), RpcRequest.of(request));
        giveUp.run();
        forEachLink(follower, cluster.network::reconnect);
        cluster.runFor(5);

        assertEquals(1, count("l/1"));
    }

    @Test
    void onlyCallIsGivenUpLate_itsKeyIsDeletedAlthoughItIsTheOldest() { // spec LK-8
        var follower = cluster.followers().getFirst();
        occupyLock();
        var giveUp = begin(follower, lock());
        forEachLink(follower, cluster.network::disconnect);

        releaseLock();
        giveUp.run();
        forEachLink(follower, cluster.network::reconnect);

        cluster.await("the key is deleted", 5, () -> count("l/1") == 0);
    }

    @Test
    void callIsRepeated_keyStaysUntilTheLastCallIsGivenUp() { // spec LK-8, LK-11
        occupyLock();
        var first = begin(cluster.followers().getFirst(), lock());
        var second = begin(cluster.leader(), lock());

        first.run();
        assertEquals(1, count("l/1"));
        second.run();
        assertEquals(0, count("l/1"));
    }

    private void occupyLock() {
        cluster.call(LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
        cluster.call(put("l/holder"));
    }

    private void releaseLock() {
        cluster.call(DeleteRangeRequest.newBuilder().setKey(bytes("l/holder")).build());
    }

    /** Cuts off a follower for three of a lease's five seconds, and expects the lease to expire on time. */
    private void assertKeepAliveHasNoEffect(Consumer<Host> sendKeepAlive) {
        var follower = cluster.followers().getFirst();
        cluster.call(LeaseGrantRequest.newBuilder().setID(1).setTTL(5).build());
        cluster.call(put("leased").toBuilder().setLease(1).build());
        forEachLink(follower, cluster.network::disconnect);

        sendKeepAlive.accept(follower);
        cluster.runFor(3);
        forEachLink(follower, cluster.network::reconnect);
        cluster.runFor(3);

        assertEquals(0, count("leased"));
    }

    private void assertOnlyWantedIsApplied(CompletableFuture<Message> wanted) {
        cluster.runFor(10);
        assertTrue(wanted.isDone() && !wanted.isCompletedExceptionally(), wanted::toString);
        assertEquals(0, count("abandoned"));
    }

    /** Lets a call reach the point at which it waits, and returns the action that gives it up. */
    private Runnable begin(Host host, Message request) {
        return begin(host, RpcRequest.of(request), Duration.ofHours(1));
    }

    private Runnable begin(Host host, RpcRequest request, Duration timeout) {
        var server = Objects.requireNonNull(host.server());
        var cancelled = new CompletableFuture<Done>();
        server.process().submit("api", () -> server.call(request, timeout.toNanos(), cancelled));
        cluster.runFor(0.1);
        return () -> {
            server.process().submit("cancel", () -> cancelled.complete(Done.getInstance()));
            cluster.runFor(0.1);
        };
    }

    private void forEachLink(Host host, Consumer<Link> action) {
        for (var other : cluster.hosts) {
            if (other == host) continue;
            action.accept(new Link(host.address(), other.address()));
            action.accept(new Link(other.address(), host.address()));
        }
    }

    private long count(String key) {
        var get = RpcRequest.of(RangeRequest.newBuilder().setKey(bytes(key)).build());
        return ((RangeResponse) cluster.callOnce(cluster.leader(), get)).getCount();
    }

    private static Message keepAlive() {
        return LeaseKeepAliveRequest.newBuilder().setID(1).build();
    }

    private static Message lock() {
        return LockRequest.newBuilder().setName(bytes("l")).setLease(1).build();
    }

    private static PutRequest put(String key) {
        return PutRequest.newBuilder().setKey(bytes(key)).build();
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
