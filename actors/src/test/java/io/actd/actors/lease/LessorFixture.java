package io.actd.actors.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.google.protobuf.ByteString;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ReadTask.Origin;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.member.ManualClock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseStatus;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.PutRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** A lessor with its own member, and a clock that the test advances. */
final class LessorFixture implements AutoCloseable {
    static final LessorSettings SETTINGS =
            LessorSettings.of(Duration.ofSeconds(1), Duration.ofMinutes(5), Duration.ofSeconds(7));
    private static final Duration STEP = SETTINGS.tick();

    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
    private final ManualTime timers = ManualTime.get(kit.system());
    private final ManualClock clock = ManualClock.nearOverflow();

    final SingleMemberLog member;
    final ActorRef<Lessor.Command> lessor;

    LessorFixture() {
        this(new SingleMemberLog());
    }

    LessorFixture(SingleMemberLog member) {
        this.member = member;
        var behavior = Lessor.create(new Lessor.Dependencies(member, member, SETTINGS, clock, MemberMetrics.NONE));
        // A backoff would never end, because the test controls the timers.
        lessor = kit.spawn(Behaviors.supervise(behavior).onFailure(SupervisorStrategy.restart()));
        member.onChanges(changes -> lessor.tell(new Lessor.Changed(changes)));
        settle();
    }

    /** A lessor that leads in term 2. */
    static LessorFixture leading() {
        var fixture = new LessorFixture();
        fixture.promote(2);
        return fixture;
    }

    void promote(long term) {
        member.lead(term);
        lessor.tell(new Lessor.Promoted(term));
        settle();
    }

    void demote(long leader) {
        member.follow(leader, 99);
        lessor.tell(new Lessor.Demoted());
        settle();
    }

    /** Moves the clock in steps of one tick, each handled before the next. The test sends the ticks. */
    void advance(Duration duration) {
        for (long left = duration.toMillis(); left > 0; left -= STEP.toMillis()) {
            long millis = Math.min(left, STEP.toMillis());
            clock.advance(Duration.ofMillis(millis));
            lessor.tell(new Lessor.Tick());
            settle();
        }
    }

    void advanceSeconds(long seconds) {
        advance(Duration.ofSeconds(seconds));
    }

    /** Moves the clock while the real timer runs. The lessor may lag behind the test. */
    void letTimerRun(Duration duration) {
        clock.advance(duration);
        timers.timePasses(duration);
        settle();
    }

    /** Simulates a process pause: the clock advances, but nothing runs. */
    void stall(Duration duration) {
        clock.advance(duration);
    }

    /** Waits until the lessor has handled its messages, and those that it sent to itself because of them. */
    void settle() {
        for (int i = 0; i < 3; i++) leases();
    }

    long grant(long leaseId, long ttlSeconds) {
        var grant = LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds);
        assertInstanceOf(
                Outcome.Success.class,
                member.run(InternalRaftRequest.newBuilder().setLeaseGrant(grant)));
        settle();
        return leaseId;
    }

    void revoke(long leaseId) {
        var revoke = LeaseRevokeRequest.newBuilder().setID(leaseId);
        assertInstanceOf(
                Outcome.Success.class,
                member.run(InternalRaftRequest.newBuilder().setLeaseRevoke(revoke)));
        settle();
    }

    void put(String key, long leaseId) {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(leaseId);
        assertInstanceOf(
                Outcome.Success.class,
                member.run(InternalRaftRequest.newBuilder().setPut(put)));
    }

    boolean exists(long leaseId) {
        return member.state().leases().find(leaseId) != null;
    }

    CompletableFuture<Outcome> ask(Function<ResponseCallback, Lessor.Command> request) {
        var response = new CompletableFuture<Outcome>();
        lessor.tell(request.apply(response::complete));
        return response;
    }

    CompletableFuture<Outcome> keepAliveLater(long leaseId) {
        return ask(callback -> new Lessor.KeepAlive(leaseId, Origin.LOCAL, callback));
    }

    LeaseKeepAliveResponse keepAlive(long leaseId) {
        return ok(LeaseKeepAliveResponse.class, keepAliveLater(leaseId));
    }

    LeaseTimeToLiveResponse timeToLive(long leaseId) {
        return new LeaseListings(member)
                .withKeys(
                        ok(
                                LeaseTimeToLiveResponse.class,
                                ask(callback -> new Lessor.TimeToLive(leaseId, Origin.LOCAL, callback))),
                        key -> {});
    }

    List<Long> leases() {
        return ok(LeaseLeasesResponse.class, ask(Lessor.ListLeases::new)).getLeasesList().stream()
                .map(LeaseStatus::getID)
                .toList();
    }

    /** Waits for a long chain of revocations, each started when an earlier one completes. */
    void awaitNoLeases() {
        for (int i = 0; i < 10_000 && !leases().isEmpty(); i++) settle();
        assertEquals(List.of(), leases());
    }

    static Outcome outcome(CompletableFuture<Outcome> response) {
        return response.orTimeout(60, TimeUnit.SECONDS).join();
    }

    static <T> T ok(Class<T> type, CompletableFuture<Outcome> response) {
        return type.cast(
                assertInstanceOf(Outcome.Success.class, outcome(response)).response());
    }

    static void assertRejected(EtcdError error, CompletableFuture<Outcome> response) {
        assertEquals(Outcome.failure(error), outcome(response));
    }

    @Override
    public void close() {
        kit.shutdownTestKit();
        member.close();
    }
}
