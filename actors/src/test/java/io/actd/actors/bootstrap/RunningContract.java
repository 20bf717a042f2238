package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.StartFixture.ELECTION_TIMEOUT;
import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.url;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartProtocol.ChangeMembers;
import io.actd.actors.bootstrap.StartProtocol.Introduce;
import io.actd.actors.bootstrap.StartProtocol.ReportOtherCluster;
import io.actd.actors.bootstrap.StartProtocol.Serve;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.bootstrap.StartProtocol.Supersede;
import io.actd.actors.peer.PeerAddress;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * The tests of {@link Running} that hold in every {@link MembershipMode}. The voters 1, 2 and 3 have their WALs, and
 * their recorded addresses are a, b and c.
 */
public abstract class RunningContract {
    protected static final Incarnation INCARNATION = new Incarnation(9, 1_000, Map.of(1L, 11L, 2L, 12L, 3L, 13L));

    protected final StartFixture fixture = new StartFixture();
    protected List<Member> members = List.of(member(1, "a"), member(2, "b"), member(3, "c"));

    /** Returns the mode of a process with this name and advertised URL. */
    protected abstract MembershipMode mode(String name, String peerUrl);

    /** Starts member {@code id} without a leader. */
    protected Process start(long id, String listen, String advertised, String... discovered) {
        var mode = mode("m" + id, url(advertised));
        var flags = new StartFlags("m" + id, "", urls(advertised), ELECTION_TIMEOUT, true, false, mode);
        var started = fixture.start(
                listen,
                urls(discovered),
                (processId, now) -> StartProtocol.restart(flags, processId, now, new WalMetadata(id, 7), INCARNATION));
        started.member = new LocalMember(cluster(INCARNATION), Set.of(1L, 2L, 3L), 0, Set.of(), false, false, false);
        return started;
    }

    protected ClusterDescription cluster(Incarnation incarnation) {
        return new ClusterDescription(7, "", members, incarnation, Map.of());
    }

    /** Makes member 1 the leader of the members 1 to {@code all.length}, which hear from each other. */
    protected void elect(Process... all) {
        var ids = LongStream.rangeClosed(1, all.length).boxed().collect(Collectors.toSet());
        for (int i = 0; i < all.length; i++) {
            all[i].member = new LocalMember(
                    cluster(INCARNATION),
                    Set.of(1L, 2L, 3L),
                    1,
                    Sets.difference(ids, Set.of(i + 1L)),
                    true,
                    false,
                    false);
        }
        fixture.runSeconds(3);
    }

    protected static Set<PeerAddress> found(Process process) {
        return process.all(Introduce.class).stream().map(Introduce::found).collect(Collectors.toSet());
    }

    protected static Set<MemberChange> changes(Process process) {
        return process.all(ChangeMembers.class).stream()
                .map(ChangeMembers::change)
                .collect(Collectors.toSet());
    }

    @Test
    void allHaveMoved_findEachOtherWithoutALeader() {
        var one = start(1, "x", "x", "y");
        var two = start(2, "y", "y");
        fixture.runSeconds(1);
        assertEquals(Set.of(new PeerAddress(2, urls("y"))), found(one));
        assertEquals(Set.of(new PeerAddress(1, urls("x"))), found(two));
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
    void copyOfARunningMember_stopsAndTheOriginalDoesNot() {
        var original = start(2, "b", "b", "y");
        var copy = start(2, "y", "y");
        fixture.runSeconds(1);
        assertTrue(copy.only(Stop.class).reason().contains("is a copy of its data"));
        assertEquals(List.of(), original.all(Stop.class));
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
        for (int i = 0; i < 1_000; i++) {
            one.step(new StartProtocol.Contacted(urls("x" + i, "y" + i, "z".repeat(1_000))));
        }
        assertEquals(256, one.requests().size());
    }
}
