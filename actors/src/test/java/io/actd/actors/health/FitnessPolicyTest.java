package io.actd.actors.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Joiner;
import com.google.common.collect.Sets;
import io.actd.actors.api.HealthReport;
import io.actd.actors.api.Problem;
import io.actd.actors.health.FitnessPolicy.Role;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberConfigBuilder;
import io.actd.actors.member.Voters;
import io.actd.protocol.api.Member;
import io.actd.protocol.peer.PeerProto.Health;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The decision table of a member in a cluster of three voters, with an election timeout of one second. A member is
 * described by words: the names of problems, and measurements such as {@code cpu=300}. Its peers have the IDs 2 and 3.
 */
class FitnessPolicyTest {
    private static final long TICK_NANOS = 100_000_000;
    private static final MemberConfig CONFIG = new MemberConfigBuilder(
                    Member.getDefaultInstance(), 1, Path.of("unused"))
            .electionTimeout(Duration.ofSeconds(1))
            .build();

    private Verdict verdict = Verdict.INITIAL;
    private long nowNanos;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # role   | this member             | its peers                  | s   | verdict
            LEADER   | -                       | -, -                       | 60  | -
            # An election is no fault.
            FOLLOWER | NO_LEADER               | down, NO_LEADER            | 60  | NO_LEADER
            REPLICA  | NO_LEADER               | NO_LEADER, NO_LEADER       | 60  | NO_LEADER
            FOLLOWER | NO_LEADER               | -, -                       | 0.6 | NO_LEADER
            FOLLOWER | NO_LEADER               | down, -                    | 0.8 | CUT_OFF NO_LEADER
            FOLLOWER | NO_LEADER               | down, down                 | 0.8 | CUT_OFF NO_LEADER
            # The leader does not hear it.
            FOLLOWER | CUT_OFF                 | -, -                       | 0.6 | -
            FOLLOWER | CUT_OFF                 | -, -                       | 0.8 | CUT_OFF
            # Slowness counts only in comparison.
            FOLLOWER | cpu=900                 | -, -                       | 2   | -
            FOLLOWER | cpu=900                 | -, -                       | 4   | SLOW_CPU
            FOLLOWER | store=2000              | -, -                       | 4   | SLOW_STORE
            FOLLOWER | store=2000 starting     | -, -                       | 60  | -
            FOLLOWER | wal=900 link=900        | -, -                       | 60  | -
            FOLLOWER | cpu=900                 | cpu=900, -                 | 60  | -
            FOLLOWER | cpu=900                 | down, -                    | 60  | -
            LEADER   | wal=200                 | -, -                       | 4   | -
            LEADER   | wal=200                 | -, wal=200                 | 6   | SLOW_WAL>[2]
            LEADER   | link=180                | -, -                       | 6   | SLOW_LINKS>[2, 3]
            LEADER   | store=900               | STOPPING, -                | 6   | SLOW_STORE>[3]
            LEADER   | cpu=300 wal=300         | -, -                       | 6   | SLOW_CPU SLOW_CPU>[2, 3]
            LEADER   | wal=50                  | -, -                       | 60  | -
            LEADER   | cpu=900                 | cpu=300, cpu=300           | 60  | -
            LEADER   | cpu=300                 | wal=300, starting          | 60  | -
            # A flood would follow the leadership, but it does not explain a disk that hangs.
            LEADER   | cpu=900 use=90          | use=40, use=40             | 60  | -
            LEADER   | store=9000 use=90       | use=40, use=40             | 6   | SLOW_STORE>[2, 3]
            FOLLOWER | STALLED use=90          | applied=1, applied=1       | 60  | -
            # A store that does not advance.
            FOLLOWER | STALLED                 | applied=1, down            | 1   | -
            FOLLOWER | STALLED                 | applied=1, down            | 2   | STALLED
            FOLLOWER | STALLED FAR_BEHIND      | -, -                       | 60  | -
            FOLLOWER | FAR_BEHIND use=90       | applied=1, -               | 2   | FAR_BEHIND
            FOLLOWER | HUNG                    | -, down                    | 7   | HUNG
            FOLLOWER | HUNG                    | store=9000, -              | 28  | -
            FOLLOWER | HUNG                    | store=9000, down           | 30  | HUNG
            # Space.
            FOLLOWER | LOW_DISK                | -, SLOW_CPU                | 60  | LOW_DISK
            LEADER   | LOW_DISK                | -, SLOW_CPU                | 0.1 | LOW_DISK FULL_DISK>[2]
            LEADER   | LOW_DISK                | -, LOW_DISK                | 0.1 | LOW_DISK RAISE
            FOLLOWER | LOW_DISK                | -, down                    | 2   | LOW_DISK
            FOLLOWER | LOW_DISK                | -, down                    | 4   | LOW_DISK RAISE
            FOLLOWER | LOW_DISK FULL_DISK      | -, -                       | 60  | FULL_DISK LOW_DISK
            FOLLOWER | LOW_DISK FULL_DISK      | -, CORRUPT                 | 60  | LOW_DISK RAISE
            LEARNER  | LOW_DISK FULL_DISK      | -, down                    | 60  | FULL_DISK LOW_DISK
            FOLLOWER | LOW_DISK alarmed        | -, -                       | 2   | LOW_DISK
            FOLLOWER | LOW_DISK alarmed        | -, -                       | 4   | LOW_DISK CLEAR
            FOLLOWER | QUOTA alarmed           | -, -                       | 60  | -
            FOLLOWER | LOW_HEAP FULL_HEAP      | -, -                       | 0.1 | RAISE
            REPLICA  | LOW_HEAP QUOTA          | -, -                       | 0.1 | LOW_HEAP QUOTA
            REPLICA  | QUOTA alarmed           | -, -                       | 60  | -
            # Damage.
            FOLLOWER | DAMAGED_TABLE           | DAMAGED_TABLE, applied=1   | 1   | DAMAGED_TABLE REPLACE
            FOLLOWER | DAMAGED_TABLE           | CORRUPT applied=1, -       | 4   | DAMAGED_TABLE
            FOLLOWER | DAMAGED_TABLE           | applied=1 outdated, down   | 6   | DAMAGED_TABLE KEEP_DAMAGED
            """)
    void situationLasts_hasThisVerdict(Role role, String own, String peers, double seconds, String expected) {
        assertEquals(expected, after(seconds, role, own, peers));
    }

    @Test
    void anyTwoProblemsBesideAnyPeer_verdictKeepsTheRules() {
        var found = EnumSet.complementOf(EnumSet.of(Problem.CUT_OFF, Problem.SLOW_CPU, Problem.SLOW_STORE));
        for (var role : Role.values()) {
            for (var pair : Sets.combinations(found, 2)) {
                for (var theirs : Problem.values()) assertRules(role, pair, theirs);
            }
        }
    }

    private void assertRules(Role role, Set<Problem> found, Problem theirs) {
        var own = Joiner.on(' ').join(found) + " cpu=900";
        var peers = theirs + " applied=1, " + theirs + " applied=1";
        verdict = Verdict.INITIAL;
        for (int i = 0; i < 3; i++) decide(60 * TICK_NANOS, role, own, peers);
        var situation = role + " " + own + " beside " + theirs;
        if (theirs.isFault() || role != Role.LEADER) assertNull(verdict.handover(), situation);
        if (role == Role.REPLICA) assertEquals(Verdict.Alarm.KEEP, verdict.alarm(), situation);
        if (theirs == Problem.CORRUPT || theirs == Problem.DAMAGED_TABLE || theirs == Problem.UNKNOWN) {
            assertNotEquals(Verdict.Repair.REPLACE, verdict.repair(), situation);
        }
        if (theirs.error() != null) assertFalse(verdict.fitness().has(Problem.STALLED), situation);
        // Slowness is never a reason to refuse a call.
        assertNull(
                verdict.fitness()
                        .find(problem ->
                                problem.error() != null && problem != Problem.CUT_OFF && !found.contains(problem)),
                situation);
    }

    @Test
    void linkFlaps_memberIsCutOffSoonerUntilItIsStable() {
        assertEquals("NO_LEADER", after(0.5, Role.FOLLOWER, "NO_LEADER", "-, -"));
        assertEquals("-", after(2, Role.FOLLOWER, "-", "-, -"));
        assertEquals("CUT_OFF NO_LEADER", after(0.4, Role.FOLLOWER, "NO_LEADER", "-, -"));
        assertEquals("-", after(6, Role.FOLLOWER, "-", "-, -"));
        assertEquals("NO_LEADER", after(0.5, Role.FOLLOWER, "NO_LEADER", "-, -"));
    }

    @Test
    void peersLearnFirstWhoHasWon_memberIsNotCutOff() {
        assertEquals("NO_LEADER", after(5, Role.FOLLOWER, "NO_LEADER", "NO_LEADER, NO_LEADER"));
        assertEquals("NO_LEADER", after(0.3, Role.FOLLOWER, "NO_LEADER", "-, -"));
        assertEquals("CUT_OFF NO_LEADER", after(0.5, Role.FOLLOWER, "NO_LEADER", "-, -"));
    }

    @Test
    void degradedMember_isReadyAgainOnceItKeepsUpOrIsNeeded() {
        assertEquals("SLOW_CPU", after(4, Role.FOLLOWER, "cpu=900", "-, -"));
        assertEquals("SLOW_CPU", after(2, Role.FOLLOWER, "-", "cpu=150, -"));
        assertEquals("-", after(2, Role.FOLLOWER, "-", "-, -"));
        assertEquals("SLOW_CPU", after(4, Role.FOLLOWER, "cpu=900", "-, -"));
        assertEquals("-", after(0.1, Role.FOLLOWER, "cpu=900", "down, -"));
    }

    @Test
    void successors_areRankedByTheirFaultsAndThenByTheirAge() { // spec OP-62
        assertEquals(
                List.of(3L, 2L, 4L, 5L, 6L),
                voters("-", "-, -, starting, wal=300, LOW_DISK").successors());
    }

    @Test
    void voterIsAlmostTooSlowToLead_isNotPreferred() {
        var voters = voters("-", "wal=50, -");
        assertTrue(voters.isSlow(2));
        assertFalse(voters.isSlow(3));
    }

    @Test
    void announcedProblem_reachesThePeer() {
        for (var problem : Problem.values()) {
            assertEquals(
                    Set.of(problem),
                    HealthReport.decode(report(problem.name()).encode().build()).problems());
        }
    }

    @Test
    void problemOfALaterRelease_countsAsAFault() {
        var announced = report("NO_LEADER").encode();
        var peer = HealthReport.decode(
                announced.setProblems(announced.getProblems() | (1 << 30)).build());
        assertEquals(Set.of(Problem.UNKNOWN, Problem.NO_LEADER), peer.problems());
        assertTrue(peer.isUnfit());
        assertFalse(peer.serves());
    }

    private String after(double seconds, Role role, String own, String peers) {
        for (int tick = 0; tick < Math.round(seconds * 10); tick++) decide(TICK_NANOS, role, own, peers);
        var words = new StringJoiner(" ").setEmptyValue("-");
        verdict.fitness().problems().forEach(problem -> words.add(problem.name()));
        if (verdict.handover() != null) {
            words.add(verdict.handover().reason() + ">" + verdict.handover().candidates());
        }
        if (verdict.alarm() != Verdict.Alarm.KEEP) words.add(verdict.alarm().name());
        if (verdict.repair() != Verdict.Repair.WAIT) words.add(verdict.repair().name());
        return words.toString();
    }

    private void decide(long afterNanos, Role role, String words, String peers) {
        nowNanos += afterNanos;
        var voters = voters(words, peers);
        var found = voters.own().problems();
        boolean hasRoom = !found.contains(Problem.LOW_HEAP) && !found.contains(Problem.QUOTA);
        var space = new Measurement.Space(found, found.contains(Problem.LOW_DISK) ? 1 : 0, hasRoom, 0);
        boolean alarmed = words.contains("alarmed");
        var own = new FitnessPolicy.Own(
                role, 3, found, space, alarmed, alarmed, found.contains(Problem.DAMAGED_TABLE) ? 1 : -1);
        verdict = FitnessPolicy.decide(CONFIG, own, voters, verdict, nowNanos);
    }

    private Voters voters(String own, String peers) {
        var words = peers.split(", ");
        var others = IntStream.range(0, words.length)
                .filter(i -> !words[i].equals("down"))
                .mapToObj(i -> new Voters.Voter(i + 2L, report(words[i]), i, true));
        return new Voters(report(own), others.toList(), 50);
    }

    private HealthReport report(String words) {
        var health = Health.newBuilder().setWalMillis(2).setLinkMillis(1).setEchoNanos(nowNanos);
        var problems = EnumSet.noneOf(Problem.class);
        for (var word : words.split(" ")) {
            var parts = word.split("=");
            int value = parts.length > 1 ? Integer.parseInt(parts[1]) : 0;
            switch (parts[0]) {
                case "cpu" -> health.setCpuMillis(value);
                case "wal" -> health.setWalMillis(value);
                case "store" -> health.setStoreMillis(value);
                case "link" -> health.setLinkMillis(value);
                case "use" -> health.setCpuPercent(value);
                case "applied" -> health.setAppliedIndex(value);
                case "starting" -> health.setStarting(true);
                case "outdated" -> health.setEchoNanos(TICK_NANOS);
                case "-", "alarmed" -> {}
                default -> problems.add(Problem.valueOf(word));
            }
        }
        return new HealthReport(health.build(), problems);
    }
}
