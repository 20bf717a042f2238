package io.actd.extensions.managed;

import static io.actd.actors.bootstrap.StartFixture.ELECTION_TIMEOUT;
import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.url;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.bootstrap.StartFixture;
import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartFlags;
import io.actd.actors.bootstrap.StartProtocol;
import io.actd.actors.bootstrap.StartProtocol.RecordIncarnation;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.ProcessFlags;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A process without a WAL and with managed membership. The initial members are a, b and c. Discovery finds the
 * addresses a to f.
 */
class ManagedJoinTest {
    private static final Incarnation OLD = new Incarnation(9, 1, Map.of(1L, 1L));
    private static final List<String> DISCOVERED = urls("a", "b", "c", "d", "e", "f");

    private final StartFixture fixture = new StartFixture();

    private static ProcessFlags.Builder flags(String name) {
        return ProcessFlags.newBuilder()
                .setName(name)
                .addPeerUrls(url(name))
                .setVoters(3)
                .addAllInitialMembers(List.of("a", "b", "c"));
    }

    private static StartFlags startFlags(ProcessFlags.Builder flags) {
        var process = flags.build();
        return new StartFlags(
                process.getName(),
                process.getToken(),
                process.getPeerUrlsList(),
                ELECTION_TIMEOUT,
                true,
                false,
                new ManagedMode(process, List::of, ""));
    }

    private Process start(String address, ProcessFlags.Builder flags, Incarnation recorded) {
        var disk = new DiskIdentity(address.hashCode(), false, recorded);
        return fixture.start(address, DISCOVERED, (id, now) -> StartProtocol.first(startFlags(flags), id, now, disk));
    }

    private void start(String... names) {
        for (var name : names) start(name, flags(name), Incarnation.UNKNOWN);
    }

    private ClusterInfoResponse.Builder running(String address, Incarnation incarnation, List<Member> members) {
        return fixture.respond(address, new ClusterDescription(7, "", members, incarnation, incarnation.initialDisks()))
                .setFlags(flags(address));
    }

    /** Lets enough time pass for a bootstrap, and returns the process at this address. */
    private Process later(String address) {
        fixture.runSeconds(3);
        return Objects.requireNonNull(fixture.processes.get(url(address)));
    }

    private void assertAllWait(String reasonOfA) {
        later("a").assertWaits(reasonOfA);
        fixture.processes.values().forEach(process -> process.assertWaits(""));
    }

    private StartMember assertBootstrapped() {
        var first = later("a").only(StartMember.class);
        assertEquals(3, first.members().size());
        for (var other : List.of("b", "c")) {
            assertEquals(first.members(), later(other).only(StartMember.class).members());
            assertEquals(
                    first.incarnation().id(),
                    later(other).only(StartMember.class).incarnation().id());
        }
        return first;
    }

    private List<String> askedToJoin(String address) {
        return later(address).requests().stream()
                .filter(ClusterInfoRequest::hasJoin)
                .map(ClusterInfoRequest::getAddress)
                .distinct()
                .toList();
    }

    @Test
    void initialMemberMissing_otherProcessesDoNotTakeItsPlace() {
        start("a", "b", "d", "e", "f");
        assertAllWait("needs all initial members: c");
        start("c");
        assertBootstrapped();
        later("d").assertWaits("not in --initial-members");
    }

    @Test
    void initialMemberMovesDuringBootstrap_allWriteItsNewUrl() {
        start("a", "b");
        later("a");
        fixture.processes.put(url("moved"), start("b", flags("b").setPeerUrls(0, url("moved")), Incarnation.UNKNOWN));
        start("c");
        assertTrue(assertBootstrapped().members().stream()
                .anyMatch(member -> member.getPeerURLsList().equals(urls("moved"))));
    }

    @Test
    void initialMemberAdvertisesAWrongUrl_nobodyRecordsIt() {
        start("b", "c");
        start("a", flags("a").setPeerUrls(0, url("wrong")), Incarnation.UNKNOWN);
        assertAllWait("no other member has reached this one at its peer URLs http://wrong (http://wrong: no response)");
    }

    @Test
    void wrongUrlLedToAnotherServerAndIsCorrected_theBootstrapGoesOn() {
        fixture.hung.add(url("wrong"));
        start("b", "c");
        start("a", flags("a").setPeerUrls(0, url("wrong")), Incarnation.UNKNOWN);
        assertAllWait("no other member has reached this one");
        start("a");
        assertBootstrapped();
    }

    @Test
    void joiningProcessAdvertisesAWrongUrl_tellsTheLeader() {
        running("f", OLD, List.of());
        start("e");
        start("d", flags("d").addPeerUrls(url("wrong")), Incarnation.UNKNOWN);
        var join = later("d").requests().stream()
                .filter(ClusterInfoRequest::hasJoin)
                .toList()
                .getLast();
        assertEquals(urls("wrong"), join.getJoin().getUnreachedUrlsList());
    }

    @Test
    void addressAcceptsButDoesNotRespond_delaysBootstrap() {
        fixture.hung.add(url("f"));
        start("a", "b", "c");
        assertAllWait("every address");
        fixture.hung.clear();
        assertBootstrapped();
    }

    @ParameterizedTest
    @ValueSource(strings = {"c", "d"})
    void oneDiskHasRecordedTheCluster_nobodyBootstraps(String witness) {
        running("f", OLD, List.of()).setHasLeader(false);
        start(witness);
        var found = later(witness).only(RecordIncarnation.class).incarnation();
        fixture.responses.clear();
        start("a", "b", "c");
        start(witness, flags(witness), found);
        assertAllWait("exists already");
    }

    /** The survivor of a recovery is a replica that discovery does not name, and its request arrives a little late. */
    @ParameterizedTest
    @ValueSource(strings = {"survivor", "unreachable"})
    void memberThatDiscoveryDoesNotFindMakesContact_nobodyBootstraps(String advertised) {
        start("a", "b", "c");
        fixture.runSeconds(1.5);
        var flags = startFlags(flags("survivor").setPeerUrls(0, url(advertised)));
        fixture.start(
                "survivor",
                urls("a"),
                (id, now) -> StartProtocol.restart(flags, id, now, new WalMetadata(4, 7), Incarnation.forced(5, 2)));
        for (var name : List.of("a", "b", "c")) later(name).assertWaits("exists already");
    }

    @Test
    void conflictingInitialMembers_preventBothBootstraps() {
        start("a", "b", "c");
        start("d", flags("d").clearInitialMembers().addInitialMembers("d"), Incarnation.UNKNOWN);
        assertAllWait("conflicting settings: http://d has --initial-members=d");
    }

    @Test
    void twoProcessesWithOneNameAndDisk_preventBootstrap() {
        start("a", "b", "c");
        var copy = new DiskIdentity("c".hashCode(), false, Incarnation.UNKNOWN);
        fixture.start("d", DISCOVERED, (id, now) -> StartProtocol.first(startFlags(flags("c")), id, now, copy));
        assertAllWait("two processes have the name");
    }

    @Test
    void crashBeforeTheWal_resumesTheSameBootstrap() {
        start("a", "b", "c");
        var first = assertBootstrapped();
        start("b", "c");
        start("a", flags("a"), first.incarnation());
        assertEquals(
                first.incarnation().id(), assertBootstrapped().incarnation().id());

        running("b", first.incarnation(), first.members());
        start("a");
        assertEquals(
                MemberConfig.Start.BOOTSTRAP, later("a").only(StartMember.class).start());
        running("b", first.incarnation(), Lists.transform(first.members(), member -> member.toBuilder()
                .addPeerURLs("new")
                .build()));
        start("a");
        assertEquals(MemberConfig.Start.JOIN, later("a").only(StartMember.class).start());
    }

    @Test
    void leaderIsNotDiscovered_isFoundThroughAMember() {
        running("f", OLD, List.of(member(9, "z")));
        var leader = running("z", OLD, List.of());
        start("d");
        assertTrue(askedToJoin("d").contains(url("z")));
        long disk = "d".hashCode();
        leader.addMembers(member(disk)).putDisks(disk, disk);
        assertEquals(disk, later("d").only(StartMember.class).memberId());
    }

    @Test
    void twoIncarnations_neitherIsJoined() {
        running("e", OLD, List.of());
        running("f", Incarnation.forced(5, 2), List.of());
        start("a");
        assertAllWait("different cluster incarnations");
        assertEquals(List.of(), askedToJoin("a"));
    }

    @Test
    void foreignCluster_isAnErrorOnlyIfNothingElseResponds() {
        running("f", OLD, List.of()).setFlags(flags("f").setToken("other"));
        start("a");
        assertTrue(later("a").only(Stop.class).reason().contains("--initial-cluster-token"));
        start("a", "b", "c");
        assertBootstrapped();
        assertEquals(List.of(), askedToJoin("a"));
    }

    @Test
    void formerMember_doesNotJoinAnotherIncarnation() {
        running("f", Incarnation.forced(5, 2), List.of());
        var disk = new DiskIdentity(3, false, Incarnation.UNKNOWN);
        fixture.start(
                "a", DISCOVERED, (id, now) -> StartProtocol.rejoin(startFlags(flags("a")), id, now, disk, OLD.id()));
        assertTrue(later("a").only(Stop.class).reason().contains("another cluster incarnation"));
    }

    @Test
    void nameIsConnected_failsOnlyIfThatLasts() {
        running("f", OLD, List.of()).setRejection(JoinRejection.newBuilder().setKind(JoinRejection.Kind.CONNECTED));
        start("a");
        later("a").assertWaits("");
        assertEquals(Stop.Cause.REJECTED, later("a").only(Stop.class).cause());
    }
}
