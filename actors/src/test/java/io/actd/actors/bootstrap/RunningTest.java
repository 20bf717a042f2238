package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.StartFixture.ELECTION_TIMEOUT;
import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.url;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartProtocol.ChangeMembers;
import io.actd.actors.bootstrap.StartProtocol.Introduce;
import io.actd.actors.bootstrap.StartProtocol.ReportOtherCluster;
import io.actd.actors.bootstrap.StartProtocol.Serve;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.bootstrap.StartProtocol.Supersede;
import io.actd.actors.bootstrap.StartProtocol.Warn;
import io.actd.actors.peer.PeerAddress;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ProcessFlags;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The voters 1, 2 and 3 have their WALs, and their recorded addresses are a, b and c. */
class RunningTest {
    private static final Incarnation INCARNATION = new Incarnation(9, 1_000, Map.of(1L, 11L, 2L, 12L, 3L, 13L));

    private final StartFixture fixture = new StartFixture();
    private List<Member> members = List.of(member(1, "a"), member(2, "b"), member(3, "c"));
    private boolean managed = true;

    /** Starts member {@code id} without a leader. */
    private Process start(long id, String listen, String advertised, String... discovered) {
        var process = ProcessFlags.newBuilder()
                .setName("m" + id)
                .addPeerUrls(url(advertised))
                .build();
        var mode = managed
                ? new StartFlags.Managed(process)
                : new StartFlags.Manual(List.of(), false, 1, (one, other) -> false);
        var flags = new StartFlags(process.getName(), "", urls(advertised), ELECTION_TIMEOUT, true, false, mode);
        var started = fixture.start(
                listen,
                urls(discovered),
                (processId, now) -> StartProtocol.restart(flags, processId, now, new WalMetadata(id, 7), INCARNATION));
        started.member = new LocalMember(cluster(INCARNATION), Set.of(1L, 2L, 3L), 0, Set.of(), false, false, false);
        return started;
    }

    private ClusterDescription cluster(Incarnation incarnation) {
        return new ClusterDescription(7, "", members, incarnation, Map.of());
    }

    /** Makes member 1 the leader of the members 1 to {@code all.length}, which hear from each other. */
    private void elect(Process... all) {
        var ids = LongStream.rangeClosed(1, all.length).boxed().collect(Collectors.toSet());
        for (int i = 0; i < all.length; i++)
            all[i].member = new LocalMember(
                    cluster(INCARNATION),
                    Set.of(1L, 2L, 3L),
                    1,
                    Sets.difference(ids, Set.of(i + 1L)),
                    true,
                    false,
                    false);
        fixture.runSeconds(3);
    }

    private static Set<PeerAddress> found(Process process) {
        return process.all(Introduce.class).stream().map(Introduce::found).collect(Collectors.toSet());
    }

    private static Set<MemberChange> changes(Process process) {
        return process.all(ChangeMembers.class).stream()
                .map(ChangeMembers::change)
                .collect(Collectors.toSet());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void allHaveMoved_findEachOtherWithoutALeader(boolean isManaged) {
        managed = isManaged;
        var one = start(1, "x", "x", "y");
        var two = start(2, "y", "y");
        fixture.runSeconds(1);
        assertEquals(Set.of(new PeerAddress(2, urls("y"))), found(one));
        assertEquals(Set.of(new PeerAddress(1, urls("x"))), found(two));
    }

    @Test
    void advertisedUrlLeadsNowhere_isNotRecordedAndTheLogSaysWhy() {
        var one = start(1, "a", "a");
        var two = start(2, "b", "wrong");
        elect(one, two);
        fixture.runSeconds(10);
        assertEquals(Set.of(), changes(two));
        assertEquals("", two.protocol.notReadyReason(), "its recorded URL still leads to it");
        assertTrue(two.only(Warn.class).message().contains("(http://wrong: no response)"));
    }

    @Test
    void movedAndNoAddressLeadsToIt_servesButIsNotReady() {
        var one = start(1, "a", "a");
        var two = start(2, "y", "wrong");
        elect(one, two);
        two.only(Serve.class);
        assertTrue(two.protocol.notReadyReason().contains("do not restart another member"));

        one.discovered = urls("y");
        fixture.runSeconds(1);
        assertEquals("", two.protocol.notReadyReason());
    }

    @Test
    void movedWithManualMembership_isReadyOnceTheOperatorHasRecordedIt() {
        managed = false;
        var one = start(1, "a", "a");
        var two = start(2, "y", "y");
        elect(one, two);
        assertEquals(Set.of(), changes(two));
        assertTrue(two.protocol.notReadyReason().contains("actdctl member update"));

        members = List.of(member(1, "a"), member(2, "y"), member(3, "c"));
        elect(one, two);
        assertEquals("", two.protocol.notReadyReason());
    }

    @Test
    void peersOfRelease020NeverDialBack_theUpgradedMemberIsReady() {
        fixture.respond("a", cluster(INCARNATION)).clearProcessId();
        var two = start(2, "b", "b");
        two.member = new LocalMember(cluster(INCARNATION), Set.of(1L, 2L, 3L), 1, Set.of(1L), true, false, false);
        fixture.runSeconds(1);
        assertEquals("", two.protocol.notReadyReason());
    }

    @Test
    void upgradedMemberHasMovedAmongPeersOfRelease020_recordsAUrlThatItCanDialItselfBeforeItIsReady() {
        fixture.respond("a", cluster(INCARNATION)).clearProcessId();
        for (var advertised : List.of("wrong", "y")) {
            var two = start(2, "y", advertised);
            two.member = new LocalMember(cluster(INCARNATION), Set.of(1L, 2L, 3L), 1, Set.of(1L), true, false, false);
            fixture.runSeconds(3);
            assertNotEquals("", two.protocol.notReadyReason());
            assertEquals(
                    advertised.equals("y") ? Set.of(new MemberChange.Update(2, urls("y"))) : Set.of(), changes(two));
        }
    }

    @Test
    void replicaAwaitsItsVote_isNotReadyUntilThenAndStaysReadyAfterwards() {
        var one = start(1, "a", "a");
        var two = start(2, "b", "b");
        var awaiting = new LocalMember(cluster(INCARNATION), Set.of(1L, 3L), 1, Set.of(1L), true, true, false);
        two.member = awaiting;
        fixture.runSeconds(3);
        assertTrue(two.protocol.notReadyReason().contains("has not been promoted"));
        elect(one, two);
        two.member = awaiting;
        fixture.runSeconds(1);
        assertEquals("", two.protocol.notReadyReason());
    }

    @Test
    void twoMembersSwap_eachTakesItsUrlFromTheOtherAndRecordsIt() {
        var all = new Process[] {start(1, "a", "a"), start(2, "c", "c"), start(3, "b", "b")};
        elect(all);
        assertEquals(Set.of(new MemberChange.Update(3, List.of())), changes(all[1]));
        members = List.of(member(1, "a"), member(2), member(3));
        elect(all);
        assertTrue(changes(all[1]).contains(new MemberChange.Update(2, urls("c"))));
        assertTrue(changes(all[2]).contains(new MemberChange.Update(3, urls("b"))));
    }

    @Test
    void connectedMemberAdvertisesTheSameUrl_keepsIt() {
        var all = new Process[] {start(1, "a", "a"), start(2, "c", "c"), start(3, "z", "c", "a")};
        all[1].discovered = urls("z");
        elect(all);
        assertEquals(Set.of(), changes(all[1]));
    }

    @Test
    void healthyClusterWithManualMembership_sendsNoRequests() {
        managed = false;
        var all = new Process[] {start(1, "a", "a"), start(2, "b", "b"), start(3, "c", "c")};
        elect(all);
        for (var process : all) process.effects.clear();
        fixture.runSeconds(30);
        for (var process : all) assertEquals(List.of(), process.effects);
    }

    @Test
    void copyOfARunningMember_stopsAndTheOriginalDoesNot() {
        var original = start(2, "b", "b", "y");
        var copy = start(2, "y", "y");
        fixture.runSeconds(1);
        assertTrue(copy.only(Stop.class).reason().contains("is a copy of its data"));
        assertEquals(List.of(), original.all(Stop.class));
    }

    @Test
    void removedWhileItWasDown_stopsAsRemovedOrReplaced() { // spec OP-58
        managed = false;
        var peer = fixture.respond("a", cluster(INCARNATION)).setRemoved(true);
        var replaced = start(2, "b", "b");
        fixture.runSeconds(1);
        assertEquals(Stop.Cause.REPLACED, replaced.only(Stop.class).cause());

        peer.removeMembers(1);
        var removed = start(2, "b", "b");
        fixture.runSeconds(1);
        assertEquals(Stop.Cause.REMOVED, removed.only(Stop.class).cause());

        members = peer.getMembersList();
        var atAnotherMembersUrl = start(2, "c", "c");
        fixture.runSeconds(1);
        assertEquals(Stop.Cause.REMOVED, atAnotherMembersUrl.only(Stop.class).cause());
    }

    @Test
    void copyThatWasForcedIntoANewClusterMakesContact_doesNotRemoveThisMember() {
        managed = false;
        members = List.of(member(3, "z"));
        fixture.respond("z", cluster(Incarnation.forced(5, 2_000))).setRemoved(true);
        members = List.of(member(1, "a"), member(2, "b"), member(3, "c"));
        var two = start(2, "b", "b");
        two.step(new StartProtocol.Contacted(urls("z")));
        fixture.runSeconds(1);
        assertEquals(List.of(), two.all(Stop.class));
    }

    @Test
    void olderIncarnationMakesContact_supersedesThisOneBeforeItServes() {
        fixture.respond("z", cluster(Incarnation.forced(5, 1)));
        var one = start(1, "a", "a");
        one.step(new StartProtocol.Contacted(urls("z")));
        elect(one);
        one.only(Supersede.class);
        assertEquals(url("z"), one.only(ReportOtherCluster.class).address());
        assertEquals(List.of(), one.all(Serve.class));
    }

    @Test
    void thousandsOfUrlsAreNamed_aLimitedNumberIsDialed() {
        var one = start(1, "a", "a");
        for (int i = 0; i < 1_000; i++)
            one.step(new StartProtocol.Contacted(urls("x" + i, "y" + i, "z".repeat(1_000))));
        assertEquals(256, one.requests().size());
    }
}
