package io.actd.multijvm.standby;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takeovers that are interrupted, concurrent or forced. */
@Tag("slow")
class StandbyTakeoverIT extends StandbyTestBase {
    private static boolean acceptsWrites(ServerProcess member) {
        try {
            member.put("probe", "");
            return true;
        } catch (StatusRuntimeException e) {
            assertTrue(e.getMessage().matches(".*(corrupt|is a standby).*"), e.getMessage());
            return false;
        }
    }

    private void assertWriters(boolean sourceAccepts, boolean standbyAccepts) {
        assertEquals(
                List.of(sourceAccepts, standbyAccepts),
                List.of(acceptsWrites(source.member(0)), acceptsWrites(standby.member(0))));
    }

    @Test
    void crashAtEachStep_leavesAtMostOneWriterAndCanBeRepeatedOrAborted() throws IOException {
        startSource(ServerUnderTest.ETCD, 1);
        var switches = servers.newDirectory();
        var failpoints = Stream.of("before-fence", "after-fence", "before-unfence", "after-promotion")
                .map(step -> "standby-" + step + "=halt@" + switches.resolve(step));
        var actd = startStandby(
                configureStandby(1, FailpointSchedule.environment(failpoints.collect(Collectors.joining(",")))));

        crash(Action.PROMOTE, switches.resolve("before-fence"));
        assertWriters(true, false);
        crash(Action.PROMOTE, switches.resolve("after-fence"));
        assertWriters(false, false);
        fails("standby-takeover", actdctl(actd, "doctor"));
        crash(Action.ABORT, switches.resolve("before-unfence"));
        assertWriters(false, false);
        succeeds(actdctl(actd, "standby abort"));
        assertWriters(true, false);
        crash(Action.PROMOTE, switches.resolve("after-fence"));
        crash(Action.PROMOTE, switches.resolve("after-promotion"));
        awaitEqualContents();
        assertWriters(false, true);
        assertContains("already taken over", change(actd, Action.PROMOTE));

        succeeds(etcdctl(source.member(0), "alarm disarm"));
        awaitStatus("a warning", status -> status.getState().getProblem().contains("the fence was lifted"));
    }

    private void crash(Action action, Path failpointSwitch) throws IOException {
        var member = standby.member(0);
        Files.createFile(failpointSwitch);
        fails("UNAVAILABLE", () -> change(member, action));
        member.awaitExit();
        Files.delete(failpointSwitch);
        member.restart();
    }

    @Test
    void abortOnAnotherMember_stopsATakeoverThatHasFenced() {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        startStandby(configureStandby(3, FailpointSchedule.environment("standby-after-fence=sleep(4000)")));
        var delayed = standby.follower();
        var takeover = CompletableFuture.supplyAsync(() -> change(delayed, Action.PROMOTE));
        Await.until("the fence", () -> !acceptsWrites(etcd));
        delayed.pause();
        change(standby.leader(), Action.ABORT);
        delayed.resume();
        assertThrows(CompletionException.class, takeover::join);
        assertWriters(true, false);

        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            standby.members().forEach(member -> threads.submit(() -> change(member, Action.PROMOTE)));
        }
        awaitEqualContents();
        assertWriters(false, true);
    }

    @Test
    void secondStandby_takesOverOnlyByForceWhenTheSourceIsLost() {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        var first = startStandby(1);
        var second = startStandby(1);
        long revision = etcd.put("a", "1").getHeader().getRevision();
        change(first, Action.PROMOTE);
        fails("another standby has fenced it", () -> change(second, Action.PROMOTE));
        fails("the source works", actdctl(second, "standby promote --force"));
        awaitEqualContents();
        etcd.kill9();
        try (var client = second.connect();
                var watch = client.watch()) {
            fails("may lack changes", () -> client.get("a"));
            assertContains("1", succeeds(etcdctl(second, "get a --consistency=s")));
            watch.create(WatchCreateRequest.newBuilder().setKey(bytes("a")).build());
            fails("cannot reach", () -> change(second, Action.PROMOTE));
            assertContains(
                    "after revision " + revision + " is lost", succeeds(actdctl(second, "standby promote --force")));
            assertEquals(revision + 1_000_000_000, watch.stream().await(1).getCompactRevision());
        }
        var contents = Contents.of(second);
        second.terminate();
        assertEquals(contents, Contents.of(second.restart()));
        assertEquals(revision + 1_000_000_001, second.put("a", "2").getHeader().getRevision());
    }
}
