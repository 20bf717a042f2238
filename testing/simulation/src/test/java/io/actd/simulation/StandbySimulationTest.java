package io.actd.simulation;

import static io.actd.simulation.StandbyClusters.revisionOf;
import static io.actd.simulation.StandbyClusters.serving;
import static io.actd.simulation.StandbyClusters.stateOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.auth.Permission;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.RoleQuota;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Copies, takeovers, aborts and reseeding in virtual time. {@code -Dsimulation.seeds=N} runs more seeds, and
 * {@code -Dsimulation.seed=N -Dsimulation.trace=true} replays one.
 */
class StandbySimulationTest {
    private static final Duration FAULTS = Duration.ofSeconds(60);

    /** More than the longest pause of a task, which follows an attempt that has timed out. */
    private static final Duration RECOVERY = Duration.ofSeconds(90);

    private static final ByteString KEY = ByteString.copyFromUtf8("probe");
    private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();

    /** With seed 3, the source and the standby have three members each. */
    private static final long FIRST_FIXED_SEED = TestSize.of(3, 1);

    static LongStream seeds() {
        var only = Long.getLong("simulation.seed");
        if (only != null) return LongStream.of(only);
        int count = Integer.getInteger("simulation.seeds", TestSize.of(2, 300));
        long first = new Random().nextLong(1_000_000_000);
        System.out.println("new seeds of StandbySimulationTest: " + count / 2 + " from " + first);
        return LongStream.concat(
                LongStream.range(FIRST_FIXED_SEED, FIRST_FIXED_SEED + count / 2),
                LongStream.range(first, first + count / 2));
    }

    @Tag("slow")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void randomFaultsAndCommands_leaveOneWriterThatHasAllWrites(long seed) {
        try (var clusters = new StandbyClusters(seed, seed % 3 == 0 ? 3 : 1, seed % 5 == 0 ? 1 : 3, seed % 4 != 0)) {
            var clients = new StandbyClients(clusters);
            var nemesis = new StandbyNemesis(clusters);
            clusters.source.forEach(Host::start);
            clients.start(clusters.source);
            clusters.runFor(Duration.ofSeconds(5));
            clusters.standby.forEach(Host::start);
            clients.start(clusters.standby);
            nemesis.start();
            clusters.runFor(FAULTS);
            nemesis.stop();
            clients.stop();
            clusters.runFor(SimulatedSource.MAX_DELAY);

            clusters.await("one side accepts writes without an operator", RECOVERY, () -> {
                clusters.runFor(Duration.ofSeconds(1));
                return acceptsWrites(clusters, clusters.promotedRevision > 0 ? clusters.standby : clusters.source);
            });
            clusters.await("a takeover without faults", RECOVERY.multipliedBy(3), () -> repairAndPromote(clusters));
            assertTrue(acceptsWrites(clusters, clusters.standby));
            assertTrue(clusters.call(clusters.source.getFirst(), PUT).isCompletedExceptionally());
            awaitEqualMembers(clusters);
            serving(clusters.standby).forEach(clients::assertStoredIn);
        }
    }

    @Tag("slow")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void randomChangesOfUsers_standbyNeverAllowsWhatTheSourceDenies(long seed) {
        try (var clusters = following(seed, seed % 2 == 0 ? 1 : 3)) {
            var permissions = new StandbyPermissions(clusters);
            var nemesis = new StandbyNemesis(clusters);
            permissions.start();
            nemesis.startFaults();
            clusters.runFor(FAULTS.dividedBy(2));
            nemesis.stop();
            long served = permissions.served;
            long denied = permissions.denied;
            clusters.await(
                    "calls of both outcomes",
                    RECOVERY.multipliedBy(3),
                    () -> permissions.served > served + 20 && permissions.denied > denied + 20);
        }
    }

    private static boolean acceptsWrites(StandbyClusters clusters, List<Host> side) {
        return !clusters.call(clusters.anyOf(side), PUT).isCompletedExceptionally();
    }

    /** Takes the next step that the guide advises. Returns whether the standby has taken over. */
    private static boolean repairAndPromote(StandbyClusters clusters) {
        var state = clusters.state();
        long incarnation = serving(clusters.standby)
                .filter(member -> stateOf(member).equals(state))
                .mapToLong(member -> member.disk().incarnation().id())
                .findAny()
                .orElse(0);
        if (state.getPhase() != Phase.CLEARING && incarnation != 0) {
            for (var host : clusters.standby) {
                var member = host.openedApi();
                if (member == null || member.disk().incarnation().id() == incarnation) continue;
                if (stateOf(member).getPhase() == Phase.CLEARING) continue;
                host.loseDisk(Host.ExitCause.KILLED);
                host.start();
            }
        }
        clusters.runFor(Duration.ofSeconds(2));
        if (!clusters.standby.stream().allMatch(Host::isActiveVoter)) return false;
        if (state.getPhase() == Phase.STOPPED) command(clusters, Action.RESEED);
        if (state.getPhase() == Phase.FOLLOWING) command(clusters, Action.PROMOTE);
        return state.getPhase() == Phase.PROMOTED;
    }

    private static String command(StandbyClusters clusters, Action action) {
        var request = StandbyChangeRequest.newBuilder().setAction(action).build();
        return clusters.call(clusters.anyOf(clusters.standby), request)
                .handle((response, failure) -> failure == null ? response.toString() : failure.getMessage())
                .join();
    }

    private static void awaitEqualMembers(StandbyClusters clusters) {
        clusters.await("all members have the last revision", RECOVERY, () -> serving(clusters.standby)
                .allMatch(member -> member.state().store().revision() == revisionOf(clusters.standby)));
    }

    private static StandbyClusters following(int standbySize) {
        return following(1, standbySize);
    }

    private static StandbyClusters following(long seed, int standbySize) {
        var clusters = new StandbyClusters(seed, 1, standbySize, true);
        clusters.source.forEach(Host::start);
        clusters.standby.forEach(Host::start);
        clusters.await(
                "the first copy",
                RECOVERY,
                () -> clusters.standby.stream().allMatch(Host::isReady)
                        && serving(clusters.standby)
                                .allMatch(member -> stateOf(member).getPhase() == Phase.FOLLOWING));
        return clusters;
    }

    @Test
    void clientsOnlyOnTheStandby_noticeNoTakeover() {
        try (var clusters = following(3)) {
            var clients = new StandbyClients(clusters);
            clients.start(clusters.standby);
            clusters.runFor(Duration.ofSeconds(5));
            assertContains("No other client", command(clusters, Action.PROMOTE));
            clusters.runFor(Duration.ofSeconds(2));
            clients.stop();
            clusters.runFor(Duration.ofSeconds(2));
            assertTrue(clients.forwardedPuts > 0 && clients.forwardedLocks > 0);
            assertEquals(0, clients.failedPuts);
            serving(clusters.standby).forEach(clients::assertStoredIn);
        }
    }

    @Test
    void clientStillWritesToTheSource_takeoverIsRefused() {
        try (var clusters = following(3)) {
            new StandbyClients(clusters).start(clusters.source);
            assertContains("calls just now", command(clusters, Action.PROMOTE));
            assertEquals(0, clusters.state().getFenceId());
        }
    }

    @Test
    void standbyLags_takeoverIsRefusedBeforeTheFence() {
        try (var clusters = following(1)) {
            clusters.link.onFence = () -> clusters.violations.add("the source was fenced");
            clusters.link.silencesStreams = true;
            assertTrue(acceptsWrites(clusters, clusters.source));
            var read = RangeRequest.newBuilder().setKey(KEY).build();
            var refusal = clusters.call(clusters.standby.getFirst(), read).exceptionNow();
            assertContains("may lack changes", refusal.getMessage());
            assertContains("it lags by 1 revisions", command(clusters, Action.PROMOTE));
            assertEquals(Phase.FOLLOWING, clusters.state().getPhase());
            assertEquals(0, clusters.state().getFenceId());

            clusters.link.onFence = () -> {};
            clusters.link.silencesStreams = false;
            clusters.await(
                    "the last revision", RECOVERY, () -> revisionOf(clusters.standby) == revisionOf(clusters.source));
            assertContains("accepts writes", command(clusters, Action.PROMOTE));
        }
    }

    /** The crash leaves the new store with the old WAL. */
    @ParameterizedTest
    @EnumSource(names = {"KILLED", "POWER_LOST"})
    void memberCrashesWhileItDiscardsItsData_isSeededAgain(Host.ExitCause cause) {
        try (var clusters = following(1)) {
            var member = clusters.standby.getFirst();
            var clients = new StandbyClients(clusters);
            clients.put(clusters.source.getFirst());
            clusters.await("the copy", RECOVERY, () -> revisionOf(clusters.standby) == 2);
            long incarnation = member.api().disk().incarnation().id();
            var reseed = StandbyChangeRequest.newBuilder().setAction(Action.RESEED);
            member.crashes().atFailpoint("store-reset-after-rename", cause, () -> {});
            clusters.send(member, RpcRequest.of(reseed.build()));
            clusters.await("the crash", RECOVERY, () -> !member.isRunning());

            member.start();
            clusters.await("the new copy", RECOVERY, () -> clusters.state().getPhase() == Phase.FOLLOWING);
            assertNotEquals(incarnation, member.api().disk().incarnation().id());
            clients.put(clusters.source.getFirst());
            clusters.await("the next revision", RECOVERY, () -> revisionOf(clusters.standby) == 3);
            assertContains("The hashes agree", command(clusters, Action.PROMOTE));
            clients.assertStoredIn(member.api());
        }
    }

    @Test
    void clientOnlyReadsFromTheSource_stopsTheTakeoverOrIsRefusedAfterIt() {
        try (var clusters = following(1)) {
            var source = clusters.source.getFirst();
            var read = RangeRequest.newBuilder().setKey(KEY).build();
            var promote =
                    StandbyChangeRequest.newBuilder().setAction(Action.PROMOTE).build();
            var refusal = clusters.send(clusters.standby.getFirst(), RpcRequest.of(promote));
            clusters.runFor(Duration.ofSeconds(2));
            clusters.call(source, read).join();
            clusters.await("the refusal", RECOVERY, refusal::isDone);
            assertContains("they have made 1 calls", refusal.exceptionNow().getMessage());

            assertContains("No other client", command(clusters, Action.PROMOTE));
            for (var stale :
                    List.of(read, read.toBuilder().setSerializable(true).build(), TxnRequest.getDefaultInstance())) {
                assertContains(
                        EtcdError.FENCED.text(),
                        clusters.call(source, stale).exceptionNow().getMessage());
            }
            var alarms = (AlarmResponse)
                    clusters.call(source, AlarmRequest.getDefaultInstance()).join();
            var disarm = AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                    .setAlarm(AlarmType.CORRUPT)
                    .setMemberID(alarms.getAlarms(0).getMemberID());
            clusters.call(source, disarm.build()).join();
            clusters.call(source, read).join();
        }
    }

    @Test
    void tenantUsesTheStandby_hasTheLimitsOfItsRoleAndKeepsItsTokenWhileItReads() {
        try (var clusters = following(1)) {
            var member = clusters.standby.getFirst();
            var limit = RoleQuota.newBuilder().setRole("app").setMaxLeases(1);
            var all = Permission.newBuilder().setKey(KEY).setPermType(Permission.Type.READWRITE);
            for (var request : List.of(
                    AuthUserAddRequest.newBuilder().setName("root").setPassword("pw"),
                    AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root"),
                    AuthRoleAddRequest.newBuilder().setName("app"),
                    AuthRoleGrantPermissionRequest.newBuilder().setName("app").setPerm(all),
                    AuthUserAddRequest.newBuilder().setName("ann").setPassword("pw"),
                    AuthUserGrantRoleRequest.newBuilder().setUser("ann").setRole("app"),
                    QuotaSetRequest.newBuilder().setRoleQuota(limit),
                    AuthEnableRequest.newBuilder())) {
                clusters.call(clusters.source.getFirst(), request.build()).join();
            }
            var login = AuthenticateRequest.newBuilder().setName("ann").setPassword("pw");
            var token =
                    ((AuthenticateResponse) clusters.call(member, login.build()).join()).getToken();
            var grant = RpcRequest.of(
                            LeaseGrantRequest.newBuilder().setTTL(3600).build())
                    .withToken(token);
            clusters.call(member, grant).join();
            assertContains("leases", clusters.call(member, grant).exceptionNow().getMessage());

            var read =
                    RpcRequest.of(RangeRequest.newBuilder().setKey(KEY).build()).withToken(token);
            clusters.runFor(Duration.ofMinutes(3));
            clusters.call(member, read).join();
            clusters.runFor(Duration.ofMinutes(3));
            clusters.call(member, RpcRequest.of(PUT).withToken(token)).join();
        }
    }

    @Test
    void forcedTakeover_needsASourceThatIsSurelyUnreachable() {
        try (var clusters = following(1)) {
            var member = clusters.standby.getFirst();
            var force = StandbyChangeRequest.newBuilder()
                    .setAction(Action.PROMOTE)
                    .setForce(true)
                    .setDryRun(true)
                    .build();
            var despiteDoubts = force.toBuilder().setIgnoreClients(true).build();
            clusters.link.rejects = true;
            assertContains(
                    "the source works",
                    clusters.call(member, despiteDoubts).exceptionNow().getMessage());
            clusters.link.cutOff.add(member);
            assertContains(
                    "may still serve clients",
                    clusters.call(member, force).exceptionNow().getMessage());
            assertContains(
                    "The checks have passed",
                    clusters.call(member, despiteDoubts).join().toString());
            clusters.source.getFirst().stop(Host.ExitCause.KILLED);
            assertContains(
                    "The checks have passed",
                    clusters.call(member, force).join().toString());
        }
    }

    @Test
    void linkFailsJustAfterTheFence_sourceAcceptsWritesOnceItIsBack() {
        try (var clusters = following(1)) {
            clusters.link.onFence = () -> clusters.link.cutOff.addAll(clusters.standby);
            assertContains("the source may still be fenced", command(clusters, Action.PROMOTE));
            assertTrue(clusters.call(clusters.source.getFirst(), PUT).isCompletedExceptionally());
            clusters.link.cutOff.clear();
            clusters.await("the end of the fence", RECOVERY, () -> acceptsWrites(clusters, clusters.standby));
            assertEquals(Phase.FOLLOWING, clusters.state().getPhase());
        }
    }

    @Test
    void sourceRejectsTheStandby_noDataIsServedUntilItIsAcceptedAgain() {
        try (var clusters = following(1)) {
            var member = clusters.standby.getFirst();
            var read =
                    RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
            clusters.link.rejects = true;
            clusters.await(
                    "the refusal", RECOVERY, () -> clusters.call(member, read).isCompletedExceptionally());

            // An unreachable source has not accepted the standby.
            clusters.link.cutOff.add(member);
            clusters.link.rejects = false;
            member.stop(Host.ExitCause.KILLED);
            member.start();
            clusters.runFor(Duration.ofSeconds(30));
            assertContains("rejects", clusters.call(member, read).exceptionNow().toString());
            clusters.link.cutOff.clear();
            clusters.await(
                    "a read", RECOVERY, () -> !clusters.call(member, read).isCompletedExceptionally());
        }
    }

    @Test
    void standbyReturnsWithThousandsOfRevisionsMissing_catchesUp() {
        try (var clusters = following(1)) {
            var member = clusters.standby.getFirst();
            var clients = new StandbyClients(clusters);
            member.stop(Host.ExitCause.KILLED);
            while (revisionOf(clusters.source) < 3500) {
                for (int i = 0; i < 100; i++) clients.put(clusters.source.getFirst());
                clusters.runFor(Duration.ofMillis(100));
            }
            member.start();
            clusters.await(
                    "the last revision", RECOVERY, () -> revisionOf(clusters.standby) == revisionOf(clusters.source));
            assertContains("The hashes agree", command(clusters, Action.PROMOTE));
            serving(clusters.standby).forEach(clients::assertStoredIn);
        }
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
