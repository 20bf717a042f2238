package io.actd.multijvm.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster of the previous release and its standby are upgraded member by member, while a client writes. */
@Tag("slow")
class StandbyUpgradeIT extends StandbyTestBase {
    private static final int WRITES_PER_STEP = TestSize.of(5, 20);
    private static final Duration THINK_TIME = Duration.ofMillis(TestSize.of(200, 20));

    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicBoolean stopped = new AtomicBoolean();

    @Test
    void bothClustersAreUpgraded_standbyHasEveryWriteAndTakesOver() {
        startSource(ServerUnderTest.PREVIOUS_ACTD, TestSize.of(1, 3));
        var previous = configureStandby(1, SMALL_HEAP).getFirst().as(ServerUnderTest.PREVIOUS_ACTD);
        var copy = startStandby(List.of(previous));

        // The writer uses the first member, which is therefore upgraded after it has stopped.
        var writer = CompletableFuture.runAsync(this::write, Thread::startVirtualThread);
        try {
            source.members().stream().skip(1).forEach(member -> upgrade(member, writer));
            upgrade(copy, writer);
        } finally {
            stopped.set(true);
        }
        writer.join();
        upgrade(source.member(0));

        awaitEqualContents();
        promoteDespiteClients(copy);
        awaitPhase(Phase.PROMOTED);
        try (var client = copy.connect()) {
            var keys = client.all(0).getKvsList().stream()
                    .filter(each -> each.getKey().toStringUtf8().startsWith("key/"));
            assertEquals(acknowledged.get(), keys.count());
        }
    }

    private void write() {
        try (var client = source.member(0).connect()) {
            while (!stopped.get()) {
                Await.retry("a put", () -> client.put("key/" + acknowledged.get(), "v"));
                acknowledged.incrementAndGet();
                Await.elapse(THINK_TIME);
            }
        }
    }

    private void upgrade(ServerProcess member, CompletableFuture<Void> writer) {
        upgrade(member);
        int wanted = acknowledged.get() + WRITES_PER_STEP;
        Await.until("more writes", () -> writer.isDone() || acknowledged.get() >= wanted);
    }

    private static void upgrade(ServerProcess member) {
        member.terminate();
        member.relaunch(member.config().as(ServerUnderTest.ACTD));
        member.awaitReady();
    }
}
