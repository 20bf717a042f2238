package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.StartFixture.ELECTION_TIMEOUT;
import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.url;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Process b has no WAL and manual membership. Its {@code --initial-cluster} names a, b and c (spec OP-35, OP-36). */
class ManualJoinTest {
    private static final long DISK = 'b';
    private static final List<Member> INITIAL = Stream.of("a", "b", "c")
            .map(name -> member(name.charAt(0) - 'a' + 1, name).toBuilder()
                    .setName(name)
                    .build())
            .toList();
    private static final long CLUSTER_ID = ClusterDescription.idOf(INITIAL);
    private static final Incarnation RUNNING = new Incarnation(0xaa, 1, Map.of(1L, 11L));

    private final StartFixture fixture = new StartFixture();
    private boolean existing = true;
    private int maxLearners = 1;
    private String token = "token";

    private StartFlags flags(String name) {
        // The name "alias" resolves to the address of a.
        var mode = new ManualMode(INITIAL, existing, maxLearners, (one, other) -> Set.of(urls("a"), urls("alias"))
                .equals(new HashSet<>(List.of(one, other))));
        return new StartFlags(name, token, urls(name), ELECTION_TIMEOUT, true, false, mode);
    }

    private Process start(String name) {
        var others = urls("a", "b", "c").stream()
                .filter(url -> !url.equals(url(name)))
                .toList();
        var disk = new DiskIdentity(name.charAt(0), false, Incarnation.UNKNOWN);
        return fixture.start(name, others, (id, now) -> StartProtocol.first(flags(name), id, now, disk));
    }

    private Process join() {
        var process = start("b");
        fixture.runSeconds(1);
        return process;
    }

    private ClusterInfoResponse.Builder running(String name, Incarnation incarnation, List<Member> members) {
        return fixture.respond(name, new ClusterDescription(7, "", members, incarnation, Map.of()));
    }

    private String rejection(List<Member> members) {
        running("a", RUNNING, members);
        return join().only(Stop.class).reason();
    }

    private static boolean asksForRegistration(Process process) {
        return process.requests().stream().anyMatch(request -> request.getReplacement() != 0);
    }

    @Test
    void allInitialMembersAreEmpty_bootstrapWithoutDelay() {
        var all = List.of(start("a"), start("b"));
        fixture.runSeconds(1);
        all.getFirst().assertWaits("bootstrapping needs all initial members: c=http://c");
        var last = start("c");
        fixture.runSeconds(0.3);
        var cluster = last.only(StartMember.class);
        assertEquals(List.of(CLUSTER_ID, INITIAL), List.of(cluster.clusterId(), cluster.members()));
        all.forEach(each -> assertEquals(
                cluster.incarnation().id(),
                each.only(StartMember.class).incarnation().id()));
    }

    /** The cluster has another ID than the flags give if its members have moved since its bootstrap. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void survivorThatTheFlagsDoNotNameMakesContact_nobodyBootstraps(boolean moved) {
        startSurvivor(moved ? 7 : CLUSTER_ID);
        startOneByOne().forEach(each -> each.assertWaits("add it with \"etcdctl member add\""));
    }

    @Test
    void survivorHasAnotherToken_theNewClusterIsBootstrapped() {
        startSurvivor(7);
        token = "new";
        startOneByOne().forEach(each -> each.only(StartMember.class));
    }

    private void startSurvivor(long clusterId) {
        existing = false;
        var wal = new WalMetadata(4, clusterId);
        var survivor = fixture.start(
                "d",
                urls("a", "b", "c"),
                (id, now) -> StartProtocol.restart(flags("d"), id, now, wal, Incarnation.UNKNOWN));
        var cluster =
                new ClusterDescription(clusterId, "", List.of(member(4, "d")), Incarnation.forced(5, 2), Map.of());
        survivor.member = new LocalMember(cluster, Set.of(4L), 4, Set.of(), true, false, true);
    }

    private List<Process> startOneByOne() {
        var first = start("a");
        fixture.runSeconds(1);
        var all = List.of(first, start("b"), start("c"));
        fixture.runSeconds(3);
        return all;
    }

    @Test
    void addedMember_isIdentifiedByItsPeerUrls() {
        var members = List.of(member(11, "alias"), member(12, "b"), member(13, "c"));
        running("a", RUNNING, members).setClusterVersion("3.6.0");
        assertEquals(new StartMember(12, 7, MemberConfig.Start.JOIN, members, RUNNING), join().only(StartMember.class));
    }

    @Test
    void membershipDiffersFromFlags_isRejectedWithEtcdsText() {
        assertEquals(
                "error validating peerURLs {ClusterID:7 Members:["
                        + "&{ID:1 RaftAttributes:{PeerURLs:[http://a]"
                        + " IsLearner:false} Attributes:{Name: ClientURLs:[]}} "
                        + "&{ID:3 RaftAttributes:{PeerURLs:[http://c]"
                        + " IsLearner:false} Attributes:{Name: ClientURLs:[]}}"
                        + "] RemovedMemberIDs:[]}: member count is unequal",
                rejection(List.of(member(1, "a"), member(3, "c"))));
        assertTrue(rejection(List.of(member(1, "a"), member(2, "b"), member(3, "d")))
                .endsWith("PeerURLs: no match found for existing member (3, [http://d]), last resolver error (none)"));
    }

    @Test
    void onePeerHasNotAppliedTheAdditionYet_isNoError() {
        running("a", RUNNING, List.of(member(1, "a"), member(3, "c")));
        running("c", RUNNING, INITIAL);
        assertEquals(2, join().only(StartMember.class).memberId());
    }

    @Test
    void moreLearnersThanAllowed_areNotJoined() {
        var learners = Lists.transform(
                INITIAL,
                member -> member.toBuilder().setIsLearner(member.getID() > 1).build());
        assertEquals("membership: too many learner members in cluster", rejection(learners));
        maxLearners = 2;
        assertEquals(2, join().only(StartMember.class).memberId());
    }

    @Test
    void clusterOfALaterVersion_isNotJoined() {
        running("a", RUNNING, INITIAL).setClusterVersion("3.99.0");
        assertEquals(
                "incompatible with current running cluster",
                join().only(Stop.class).reason());
    }

    @Test
    void initialDiskWithoutWal_writesInitialEntriesUnlessAddedAgain() {
        var disks = Map.of(1L, 11L, 2L, DISK, 3L, 13L);
        var incarnation = new Incarnation(MemberIds.cluster(disks.values()), 1, disks);
        running("a", incarnation, INITIAL).putAllDisks(disks).setHasLeader(false);
        assertEquals(
                new StartMember(2, 7, MemberConfig.Start.BOOTSTRAP, INITIAL, incarnation),
                join().only(StartMember.class));

        running("a", incarnation, List.of(member(1, "a"), member(9, "b"))).putDisks(9, DISK);
        assertEquals(MemberConfig.Start.JOIN, join().only(StartMember.class).start());
    }

    /** The disk was rolled back to before it joined, as when a machine is made from the same image again. */
    @Test
    void diskOfAMemberThatHasRun_needsANewIdentity() {
        var published = member(2, "b").toBuilder().addClientURLs("published").build();
        running("a", RUNNING, List.of(member(1, "a"), published)).putDisks(2, DISK);
        assertEquals(Stop.Cause.DISK_USED, join().only(Stop.class).cause());

        running("a", RUNNING, INITIAL).putDisks(2, 9).setReplacementRemoved(true);
        var stop = join().only(Stop.class);
        assertEquals(Stop.Cause.DISK_USED, stop.cause());
        assertTrue(stop.reason().endsWith("rolled back to an earlier state"), stop::reason);
    }

    @Test
    void diskWasLost_asksToReplaceItsMember() {
        running("a", RUNNING, INITIAL).putDisks(2, 9);
        var process = join();
        process.assertWaits("its disk was lost");
        assertEquals(
                List.of(2L, DISK),
                List.of(
                        process.requests().getLast().getAbout(),
                        process.requests().getLast().getReplacement()));
    }

    @Test
    void restoreChangedClusterId_oldClusterPreventsJoin() {
        existing = false;
        running("a", Incarnation.forced(0xaa, 0), INITIAL)
                .setClusterId(CLUSTER_ID)
                .setHasLeader(false);
        running("c", Incarnation.forced(0xbb, 0), INITIAL);
        join().assertWaits("different cluster incarnations");
    }

    @Test
    void slowPeerHasOtherIncarnation_joinWaitsUntilItIsWiped() {
        running("a", RUNNING, INITIAL).setHasLeader(false);
        fixture.hung.add(url("c"));
        var process = join();
        process.assertWaits("");

        running("c", Incarnation.forced(0xbb, 0), INITIAL).putDisks(2, 9);
        fixture.runSeconds(1);
        process.assertWaits("incarnation aa at http://a; incarnation bb at http://c");
        assertFalse(asksForRegistration(process));

        fixture.responses.put(url("c"), ClusterInfoResponse.newBuilder());
        fixture.runSeconds(1);
        assertEquals(RUNNING, process.only(StartMember.class).incarnation());
    }

    /** The running cluster began with a restore, and the same backup was restored onto one of its members again. */
    @Test
    void onePeerHasForgottenThatThisMemberRan_itsOldIdIsNotReused() {
        running("a", RUNNING, INITIAL).setHasLeader(false);
        running("c", RUNNING, INITIAL).putDisks(2, 9);
        join().assertWaits("its disk was lost");
    }

    @Test
    void peerHasAnotherToken_isNamed() {
        existing = false;
        running("a", RUNNING, List.of());
        join().assertWaits("cluster ID mismatch: http://a is in cluster 7");
    }
}
