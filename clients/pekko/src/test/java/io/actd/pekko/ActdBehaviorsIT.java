package io.actd.pekko;

import static io.actd.client.Keys.prefix;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.StoreUnavailableException;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Polling;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@ActdTest
@Tag("slow")
class ActdBehaviorsIT {
    /** Longer than a test may run, so that no test passes because a lease has expired. */
    private static final Duration TTL = Duration.ofHours(1);

    private sealed interface Command {}

    private record Event(Object event) implements Command {}

    private record Run(Runnable task) implements Command {}

    private record Stop() implements Command {}

    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final Behavior<Command> recorder = Behaviors.receive(Command.class)
            .onMessage(Event.class, message -> record(message.event()))
            .onMessage(Run.class, message -> {
                message.task().run();
                return Behaviors.same();
            })
            .onMessage(Stop.class, message -> Behaviors.stopped())
            .onSignal(PostStop.class, this::record)
            .build();

    private ActorSystem system;

    @BeforeEach
    void start(ActdCluster cluster) {
        system = TestActorSystems.start(cluster.endpoints(), "pekko { actor.provider = local, loglevel = OFF }");
    }

    @AfterEach
    void stop() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private Behavior<Command> record(Object event) {
        received.add(event);
        return Behaviors.same();
    }

    private <T> T expect(Class<T> type) throws InterruptedException {
        return assertInstanceOf(type, received.poll(30, TimeUnit.SECONDS));
    }

    private ActorRef<Command> spawn(Behavior<Command> behavior) {
        return Adapter.spawnAnonymous(system, behavior);
    }

    private Behavior<Command> watching(Store store, String prefix, Behavior<Command> behavior) {
        return ActdBehaviors.withWatch(store, prefix(prefix), Event::new, behavior);
    }

    private Behavior<Command> candidate(Store store, String election, Duration ttl) {
        return ActdBehaviors.withLeadership(store, election, "id", ttl, Event::new, recorder);
    }

    private static void awaitKeys(Store store, String prefix, int count) {
        Polling.await(count + " keys", Duration.ofSeconds(30), () -> Optional.of(store.getAll(prefix(prefix)))
                .filter(keys -> keys.count() == count));
    }

    @Test
    void watchingActor_getsSnapshotAndChangesUntilItStops(ActdCluster cluster, Store store) throws Exception {
        store.put("a/1", "1");
        var actor = spawn(watching(store, "a/", recorder));
        assertEquals(1, expect(WatchEvent.Snapshot.class).keyValues().size());
        assertEquals(store.put("a/2", "2"), expect(WatchEvent.Changed.class).revision());
        Watchers.await(cluster, 1);
        actor.tell(new Stop());
        Watchers.await(cluster, 0);
    }

    @Test
    void busyActor_backpressuresTheWatch(ActdCluster cluster, Store store) throws Exception {
        var actor = spawn(watching(store, "b/", recorder));
        long start = expect(WatchEvent.Snapshot.class).revision();
        Watchers.await(cluster, 1);
        actor.tell(new Run(() -> {
            for (int i = 0; i < 22; i++) store.put("b/1", "x".repeat(1 << 20));
            Watchers.await(cluster, 0);
        }));
        for (int i = 1; i <= 22; i++) {
            assertEquals(start + i, expect(WatchEvent.Changed.class).revision());
        }
    }

    @Test
    void restartWithEventsInTheMailbox_beginsWithSnapshotAndNewCampaign(Store store) throws Exception {
        var both = watching(store, "c/", candidate(store, "restart", TTL));
        var actor = spawn(Behaviors.supervise(both).onFailure(SupervisorStrategy.restart()));
        var first = expectSnapshotAndLeadership(0);
        actor.tell(new Run(() -> {
            store.put("c/1", "1");
            store.put("c/2", "2");
            throw new IllegalStateException("restart");
        }));
        var second = expectSnapshotAndLeadership(2);
        assertFalse(first.handle().isHeld());
        assertTrue(second.handle().token() > first.handle().token());
    }

    private Leadership.Acquired expectSnapshotAndLeadership(int keys) throws InterruptedException {
        var one = expect(Object.class);
        var two = expect(Object.class);
        boolean acquiredFirst = one instanceof Leadership;
        var snapshot = assertInstanceOf(WatchEvent.Snapshot.class, acquiredFirst ? two : one);
        assertEquals(keys, snapshot.keyValues().size());
        return assertInstanceOf(Leadership.Acquired.class, acquiredFirst ? one : two);
    }

    @Test
    void storeDownAtStart_watchIsRetried(ActdCluster cluster) throws Exception {
        try (var client = Store.connect(Settings.of(cluster.endpoints()).withTimeout(Duration.ofMillis(500)))) {
            var member = cluster.leader();
            member.pause();
            spawn(watching(client, "d/", recorder));
            for (int i = 0; i < 2; i++) assertThrows(StoreUnavailableException.class, () -> client.get("d/"));
            member.resume();
            expect(WatchEvent.Snapshot.class);
        }
    }

    @Test
    void watchFails_actorStops(ActdCluster cluster) throws Exception {
        try (var client = cluster.connect()) {
            spawn(watching(client, "e/", recorder));
            expect(WatchEvent.Snapshot.class);
        }
        expect(PostStop.class);
    }

    @Test
    void leaderStops_nextCandidateTakesOverAfterPostStop(Store store) throws Exception {
        var leader = spawn(candidate(store, "stop", TTL));
        expect(Leadership.Acquired.class);
        spawn(candidate(store, "stop", TTL));
        awaitKeys(store, "stop/", 2);
        leader.tell(new Stop());
        expect(PostStop.class);
        expect(Leadership.Acquired.class);
    }

    @Test
    void sessionLost_actorIsToldAndCampaignsAgain(ActdCluster cluster, Store store) throws Exception {
        spawn(candidate(store, "lost", Duration.ofSeconds(3)));
        var first = expect(Leadership.Acquired.class);
        cluster.advanceClock(Duration.ofMinutes(1));
        expect(Leadership.Lost.class);
        assertTrue(expect(Leadership.Acquired.class).handle().token()
                > first.handle().token());
    }

    @Test
    void systemTerminates_leaderIsToldAndResigns(Store store) throws Exception {
        spawn(candidate(ActdStore.get(system).store(), "shutdown", TTL));
        expect(Leadership.Acquired.class);
        stop();
        expect(Leadership.Lost.class);
        assertEquals(0, store.getAll(prefix("shutdown/")).count());
    }
}
