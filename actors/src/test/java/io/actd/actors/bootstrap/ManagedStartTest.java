package io.actd.actors.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.bootstrap.ManagedStart.Accepted;
import io.actd.actors.bootstrap.ManagedStart.Rejected;
import io.actd.actors.bootstrap.ManagedStart.Waiting;
import io.actd.actors.member.ManualClock;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.JoinRejection.Kind;
import io.actd.protocol.join.ProcessFlags;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The initial members are a, b and c. Discovery finds the addresses a to f. */
class ManagedStartTest {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
    private static final Incarnation OLD = Incarnation.bootstrapped(Map.of(1L, 1L), 1);

    private final ManualClock clock = ManualClock.nearOverflow();
    private final Map<String, ManagedStart> starting = new TreeMap<>();
    private final Map<String, ClusterInfoResponse.Builder> running = new TreeMap<>();
    private final Set<String> hung = new TreeSet<>();
    private final Set<String> askedToJoin = new TreeSet<>();

    private static ProcessFlags.Builder flags(String name) {
        return ProcessFlags.newBuilder()
                .setName(name)
                .addPeerUrls("url-" + name)
                .setVoters(3)
                .addAllInitialMembers(List.of("a", "b", "c"));
    }

    private ManagedStart start(String address, ProcessFlags.Builder flags, Incarnation recorded) {
        var start = ManagedStart.first(
                flags.build(), new DiskIdentity(address.hashCode(), false, recorded), clock, ELECTION_TIMEOUT);
        starting.put(address, start);
        return start;
    }

    private void start(String... names) {
        for (var name : names) start(name, flags(name), Incarnation.UNKNOWN);
    }

    private ClusterInfoResponse.Builder member(String address, Incarnation incarnation, List<Member> members) {
        var cluster = new ClusterDescription(7, "", members, incarnation, incarnation.initialDisks());
        var response = JoinCodec.encode(new JoinMessage.Described(cluster, false, false, true, 0)).toBuilder()
                .setFlags(flags(address));
        running.put(address, response);
        return response;
    }

    private void poll(int rounds) {
        for (int i = 0; i < rounds; i++)
            for (var start : starting.values()) {
                for (var query : start.poll(List.of("a", "b", "c", "d", "e", "f"))) {
                    if (query.request().hasJoin()) askedToJoin.add(query.address());
                    var member = running.get(query.address());
                    var other = starting.get(query.address());
                    if (member != null) start.onResponse(query, member.build());
                    else if (other != null) start.onResponse(query, other.response());
                    else start.onFailure(query, hung.contains(query.address()), "no response");
                }
                start.decide();
            }
    }

    private <T> T decision(String address, Class<T> type) {
        poll(6);
        return assertInstanceOf(
                type, Objects.requireNonNull(starting.get(address)).decide());
    }

    private void assertAllWait(String reasonOfA) {
        for (var address : starting.keySet()) decision(address, Waiting.class);
        var reason = decision("a", Waiting.class).reason();
        assertTrue(reason.contains(reasonOfA), reason);
    }

    private Accepted assertBootstrapped() {
        var first = decision("a", Accepted.class);
        assertEquals(3, first.members().size());
        for (var other : List.of("b", "c")) {
            assertEquals(first.members(), decision(other, Accepted.class).members());
            assertEquals(first.incarnation(), decision(other, Accepted.class).incarnation());
        }
        return first;
    }

    @Test
    void initialMemberMissing_otherProcessesDoNotTakeItsPlace() {
        start("a", "b", "d", "e", "f");
        assertAllWait("missing: [c]");
        start("c");
        assertBootstrapped();
        decision("d", Waiting.class);
    }

    @Test
    void initialMemberMovesDuringBootstrap_allWriteItsNewUrl() {
        start("a", "b");
        poll(3);
        start("b", flags("b").setPeerUrls(0, "moved"), Incarnation.UNKNOWN);
        start("c");
        assertTrue(assertBootstrapped().members().stream()
                .anyMatch(member -> member.getPeerURLs(0).equals("moved")));
    }

    @Test
    void addressAcceptsButDoesNotRespond_delaysBootstrap() {
        hung.add("f");
        start("a", "b", "c");
        assertAllWait("every address");
        hung.clear();
        assertBootstrapped();
    }

    @ParameterizedTest
    @ValueSource(strings = {"c", "d"})
    void oneDiskHasRecordedTheCluster_nobodyBootstraps(String witness) {
        member("f", OLD, List.of()).setHasLeader(false);
        var first = start(witness, flags(witness), Incarnation.UNKNOWN);
        poll(1);
        running.clear();
        start("a", "b", "c");
        start(witness, flags(witness), first.found());
        assertAllWait("exists already");
    }

    @Test
    void conflictingInitialMembers_preventBothBootstraps() {
        start("a", "b", "c");
        start("d", flags("d").clearInitialMembers().addInitialMembers("d"), Incarnation.UNKNOWN);
        assertAllWait("conflicting settings: d has --initial-members=d");
    }

    @Test
    void twoProcessesWithOneName_preventBootstrap() {
        start("a", "b", "c");
        start("d", flags("c"), Incarnation.UNKNOWN);
        assertAllWait("two processes have the name");
    }

    @Test
    void crashBeforeTheWal_resumesTheSameBootstrap() {
        start("a", "b", "c");
        var first = assertBootstrapped();
        start("b", "c");
        start("a", flags("a"), first.incarnation());
        assertEquals(first, assertBootstrapped());

        member("b", first.incarnation(), first.members());
        start("a");
        assertEquals(MemberConfig.Start.BOOTSTRAP, decision("a", Accepted.class).start());
        member(
                "b",
                first.incarnation(),
                first.members().stream()
                        .map(member -> member.toBuilder().addPeerURLs("new").build())
                        .toList());
        start("a");
        assertEquals(MemberConfig.Start.JOIN, decision("a", Accepted.class).start());
    }

    @Test
    void leaderIsNotDiscovered_isFoundThroughAMember() {
        member("f", OLD, List.of(Member.newBuilder().setID(9).addPeerURLs("z").build()));
        var leader = member("z", OLD, List.of());
        start("d");
        decision("d", Waiting.class);
        assertTrue(askedToJoin.contains("z"));
        long disk = "d".hashCode();
        leader.addMembers(Member.newBuilder().setID(disk)).putDisks(disk, disk);
        assertEquals(disk, decision("d", Accepted.class).memberId());
    }

    @Test
    void twoIncarnations_neitherIsJoined() {
        member("e", OLD, List.of());
        member("f", Incarnation.forced(5, 2), List.of());
        start("a");
        assertAllWait("different cluster incarnations");
        assertEquals(Set.of(), askedToJoin);
    }

    @Test
    void foreignCluster_isAnErrorOnlyIfNothingElseResponds() {
        member("f", OLD, List.of()).setFlags(flags("f").setToken("other"));
        start("a");
        assertTrue(decision("a", Rejected.class).reason().contains("--initial-cluster-token"));
        start("a", "b", "c");
        assertBootstrapped();
        assertEquals(Set.of(), askedToJoin);
    }

    @Test
    void formerMember_doesNotJoinAnotherIncarnation() {
        member("f", Incarnation.forced(5, 2), List.of());
        starting.put(
                "a",
                ManagedStart.rejoin(
                        flags("a").build(),
                        new DiskIdentity(3, false, Incarnation.UNKNOWN),
                        OLD.id(),
                        clock,
                        ELECTION_TIMEOUT));
        assertTrue(decision("a", Rejected.class).reason().contains("another cluster incarnation"));
    }

    @Test
    void nameIsConnected_failsOnlyIfThatLasts() {
        member("f", OLD, List.of()).setRejection(JoinRejection.newBuilder().setKind(Kind.CONNECTED));
        start("a");
        decision("a", Waiting.class);
        clock.advance(ELECTION_TIMEOUT.multipliedBy(5));
        decision("a", Rejected.class);
    }
}
