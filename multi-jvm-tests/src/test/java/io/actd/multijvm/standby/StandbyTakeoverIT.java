package io.actd.multijvm.standby;

import static io.actd.multijvm.client.EtcdClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyState.Phase;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takeovers from etcd that are interrupted, refused or forced. {@code StandbySimulationTest} has many more faults. */
@Tag("slow")
class StandbyTakeoverIT extends StandbyTestBase {
    /** A member derives its IDs from these flags, so a source and a standby that both have them get the same IDs. */
    private static final String[] DEFAULT_IDENTITY = {
        "--name=default",
        "--initial-advertise-peer-urls=http://localhost:2380",
        "--initial-cluster=default=http://localhost:2380"
    };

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
    void crashAfterTheFenceOrLateFence_sourceAcceptsWritesAgainWithoutAnOperator() throws IOException {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        var crashes = Files.createFile(servers.newDirectory().resolve("crashes"));
        var actd =
                startStandby(configureStandby(1, FailpointSchedule.environment("standby-after-fence=halt@" + crashes)));
        fails("UNAVAILABLE", () -> change(actd, Action.PROMOTE));
        actd.awaitExit();
        assertFalse(acceptsWrites(etcd));
        try (var client = etcd.connect()) {
            var fence = client.call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
                    .getAlarms(0);
            Files.delete(crashes);
            actd.restart();
            awaitPhase(Phase.FOLLOWING);
            assertWriters(true, false);
            assertContains("has changed or restarted", succeeds(actdctl(actd, "standby status")));

            var late = AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setAlarm(fence.getAlarm())
                    .setMemberID(fence.getMemberID());
            client.call(MaintenanceGrpc.getAlarmMethod(), late.build());
            Await.until("the late fence is lifted", () -> acceptsWrites(etcd));
        }
        assertContains("not fenced", succeeds(actdctl(actd, "standby abort")));
        change(actd, Action.PROMOTE);
        awaitEqualContents();
        assertWriters(false, true);
        assertContains("already taken over", change(actd, Action.PROMOTE));

        succeeds(etcdctl(source.member(0), "alarm disarm"));
        awaitStatus("a warning", status -> status.getState().getProblem().contains("the fence was lifted"));
    }

    @Test
    void secondStandby_takesOverOnlyByForceWhenTheSourceIsLost() {
        withoutSecurity();
        var etcd = startSource(ServerUnderTest.ETCD, 1, DEFAULT_IDENTITY);
        etcd.put("a", "seeded");
        var first = startStandby(List.of(
                configureStandby(1, Map.of(), DEFAULT_IDENTITY).getFirst(),
                configureStandby(1, Map.of()).getFirst()));
        var second = standby.member(1);
        assertEquals("seeded", first.get("a"));
        assertContains("\"grpc_code\":9", succeeds(curl(first, "/v3/lease/keepalive -d {\"ID\":1}")));

        long revision = etcd.put("a", "1").getHeader().getRevision();
        assertContains("1 watch streams", promoteDespiteClients(first));
        fails("another standby has fenced it", () -> change(second, Action.PROMOTE));
        fails("the source works", () -> promoteByForce(second));
        first.kill9();
        awaitEqualContents();
        etcd.kill9();
        try (var client = second.connect();
                var watch = client.watch()) {
            fails("may lack changes", () -> client.get("a"));
            assertContains("1", succeeds(etcdctl(second, "get a --consistency=s")));
            watch.create(WatchCreateRequest.newBuilder().setKey(bytes("a")).build());
            fails("cannot reach", () -> change(second, Action.PROMOTE));
            fails("an unknown number of revisions", actdctl(second, "standby status"));
            assertContains(
                    "after revision " + revision + " is lost", succeeds(actdctl(second, "standby promote --force")));
            assertEquals(revision + 1_000_000_000, watch.stream().await(1).getCompactRevision());
        }
        assertEquals(revision + 1_000_000_001, second.put("a", "2").getHeader().getRevision());
    }
}
