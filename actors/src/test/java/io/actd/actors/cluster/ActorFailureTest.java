package io.actd.actors.cluster;

import static io.actd.actors.cluster.TestMember.ok;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.watch.WatchHub;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed actor either recovers or makes its member exit. It is never missing while the member looks healthy. */
class ActorFailureTest {
    private static final String VERSION = ServerVersion.CURRENT.toString();
    private static final int FAILURES = 5;

    @TempDir
    Path dir;

    @Test
    @Tag("slow")
    void restartableActorThrows_memberKeepsServing() {
        try (var cluster = TestCluster.ofVersions(dir, VERSION, VERSION, VERSION)) {
            var member = cluster.member(1);
            var failures = Stream.of("watch-hub", "lessor", "forwarder", "publisher", "auto-compactor")
                    .map(actor -> failRepeatedly(member, actor))
                    .toList();
            cluster.all().forEach(TestMember::start);
            ok(member.grant(7, 60));
            TestCluster.await("failures", () -> {
                ok(member.put("k", "before"));
                member.api().watchHub().tell(new WatchHub.Compacted()); // it gets no events without a stream
                // An idle forwarder gets no messages. The request is lost if an actor fails on it.
                var unused = member.keepAliveLater(7);
                return failures.stream().allMatch(count -> count.get() > FAILURES);
            });

            long next = member.api().state().store().revision() + 1;
            var seen = member.watch("k", next);
            ok(member.put("k", "after"));
            TestCluster.await("the event", () -> seen.equals(List.of("after")));
            assertEquals(60, member.keepAlive(7).getTTL());
        }
    }

    /** Fails the actor on its first messages, and returns the count of its messages. */
    private static AtomicInteger failRepeatedly(TestMember member, String actor) {
        var messages = new AtomicInteger();
        member.failpoints.arm("actor-" + actor, name -> {
            if (messages.incrementAndGet() <= FAILURES) throw new FailpointSchedule.FailpointException(name);
        });
        return messages;
    }

    /** A network actor loses its connections, and the Raft core resends what was lost. */
    @ParameterizedTest
    @ValueSource(strings = {"peer", "reachability-monitor"})
    @Tag("slow")
    void networkActorThrows_memberKeepsServing(String actor) {
        try (var cluster = TestCluster.overSockets(dir, 1024)) {
            var member = cluster.member(1);
            var failures = failRepeatedly(member, actor);
            cluster.all().forEach(TestMember::start);
            cluster.all().forEach(each -> ok(each.put("k", "by " + each)));
            assertTrue(failures.get() > 0);
            assertTrue(member.isUp());
        }
    }

    static List<String> actors() {
        var all = List.of(
                "lessor",
                "store-flusher",
                "raft-node",
                "applier",
                "watch-hub",
                "forwarder",
                "publisher",
                "auto-compactor",
                "snapshot-receiver",
                "wal-writer");
        return TestSize.of(all.subList(0, 4), all);
    }

    @ParameterizedTest
    @MethodSource("actors")
    @Tag("slow")
    void actorThrowsError_memberExitsWithTheCause(String actor) {
        try (var cluster = TestCluster.ofVersions(dir, VERSION, VERSION, VERSION)) {
            var member = cluster.member(1);
            var now = new AtomicBoolean();
            member.failpoints.arm("actor-" + actor, name -> {
                if (now.get()) throw new FailpointSchedule.FailpointError(name);
            });
            cluster.all().forEach(TestMember::start);
            var api = member.api();
            ok(member.put("k", "before"));

            now.set(true);
            cluster.member(2).put("k", "meanwhile"); // gives all members work; the failing member may be the leader
            api.watchHub().tell(new WatchHub.Compacted()); // and the hub, which has no stream
            api.forward(
                    LeaseKeepAliveRequest.newBuilder().setID(7),
                    outcome -> {}); // and the forwarder, which has no part in a Put

            var reason = reasons(Objects.requireNonNull(member.exitCause()));
            assertTrue(reason.contains("failpoint actor-" + actor + " reached"), reason);
            member.awaitExit();
            TestCluster.await("the others", () -> cluster.leader() != member);
            ok(cluster.leader().put("k", "after"));
        }
    }

    private static String reasons(Throwable failure) {
        return failure.getCause() == null ? failure.toString() : failure + " " + reasons(failure.getCause());
    }
}
