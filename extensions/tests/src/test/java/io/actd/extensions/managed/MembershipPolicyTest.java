package io.actd.extensions.managed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.managed.MemberView.Flag;
import io.actd.protocol.extension.MembershipSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the policy until it has nothing to do. A member is written as its zone and a digit, in upper case for a voter,
 * followed by its conditions. The first member leads, and prefers its successors in this order. In the results, + is a
 * promotion, - a demotion, x a removal and &gt; a leadership transfer.
 */
class MembershipPolicyTest {
    private static final Duration GRACE = Duration.ofMinutes(1);
    private static final String[] CONDITIONS = {
        "", "", "", "", "", ":down", ":dead", ":gone", ":draining", ":waiting", ":lagging", ":flapped"
    };

    private final MembershipSettings.Builder settings = MembershipSettings.newBuilder()
            .setVoters(3)
            .setVoterGraceMillis(GRACE.toMillis())
            .setReplicaGraceMillis(10 * GRACE.toMillis());
    private ClusterView view;

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            healthy cluster                        | A1 B1 C1 a2 b2                        | ''
            voter within its grace period          | A1 B1 C1:down c2                      | ''
            dead voter, standby in its zone        | A1 B1 D1:dead a2 c1 d2                | -d1 +d2
            dead voter, no standby                 | A1 B1 C1:gone                         | ''
            no replica is fit                      | A1 B1 C1:dead c2:lagging c3:new c4:stopping | ''
            no quorum                              | A1 B1:dead C1:dead b2 c2              | ''
            Pekko Cluster still reaches the voter  | A1 B1 C1:dead:seen c2                 | ''
            Pekko Cluster is wrong for long        | A1 B1 C1:gone:seen c2                 | -c1 +c2 xc1
            Pekko Cluster misses the only standby  | A1 B1 C1:dead c2:unseen               | -c1 +c2
            Pekko Cluster ranks the standbys       | A1 B1 C1:dead c2:unseen c3:outdated c4 | -c1 +c4
            standby that has failed before         | A1 B1 C1:dead c2:flapped a2           | -c1 +a2
            only standby has failed before         | A1 B1 C1:dead c2:flapped              | -c1 +c2
            too few voters                         | A1 a10 a2 a3                          | +a2 +a3
            too many voters                        | A1 A2 B1 B2:down C1                   | -b2 -a2
            too many voters, of which two lag      | A1 A2:lagging A3:lagging A4 A5        | -a3 -a2
            voter stops while another lags         | A1 A4:lagging A5:waiting a2           | +a2 -a5
            zone returns                           | A1 A2 B1 c1                           | +c1 -a2
            zone returns while a voter lags        | A1 A2 B1:lagging c1                   | ''
            one voter stops                        | A1 B1 C1:waiting c2                   | ''
            two voters stop                        | A1 A4:waiting A5:waiting a2 a3        | +a2 -a5
            voter stops after another has exited   | A1 A4:down A5:waiting a2 a3           | -a4 +a2
            voter stops while another is slow      | A1 A4:slow A5:waiting a2 a3           | ''
            dead voter while another exits         | A1 A4:dead A5:stopping a2 a3          | ''
            drained follower                       | A1 B1 C1:draining c2                  | +c2 -c1 xc1
            drained leader                         | A1:draining B1 C1 a2                  | +a2 >b1 -a1 xa1
            drained leader with another successor  | A1:draining C1 B1 a2                  | +a2 >c1 -a1 xa1
            drained voter is down                  | A1 B1 C1:down:draining c2             | -c1 +c2 xc1
            drain while another voter restarts     | A1 B1:down C1:draining c2             | ''
            absent replicas                        | A1 B1 C1 a2:dead b2:gone              | xb2
            voter has not applied the last change  | A1 B1:lagging C1 b2:gone              | ''
            """)
    void situation_leadsToTheseChanges(String situation, String members, String changes) {
        assertEquals(changes, run(members, 0));
    }

    @Test
    void preferredZone_getsAVoteAndTheLeadership() {
        settings.setLeaderZone("d");
        assertEquals("+d1 -c1 >d1", run("A1 B1 C1 d1", 0));
        assertEquals("", run("A1 B1 D1:new", 0));
        assertEquals("", run("A1 B1 D1:starting", 0));
    }

    @Test
    void growingWithOneStandby_replacesADeadVoterFirst() {
        settings.setVoters(5);
        assertEquals("-c1 +c2", run("A1 B1 C1:dead c2", 0));
    }

    @Test
    void paused_onlyCompletesAMove() {
        settings.setPaused(true);
        assertEquals("", run("A1 B1 C1:dead c2 c3:gone", 0));
        assertEquals("", run("A1 B1 C1 C2", 0));
        assertEquals("-c1", run("A1 B1 C1 C2", "c1".hashCode()));
        assertEquals("+c2", run("A1 B1 c1:dead c2", "c1".hashCode()));
    }

    @Test
    void paused_givesAWipedVoterItsVoteBack() {
        settings.setPaused(true);
        assertEquals("+c1", run("A1 B1 a2 c1:replaces_lost_disk", 0));
        assertEquals("", run("A1 B1 c1:replaces_lost_disk:lagging", 0));
        assertEquals("", run("A1 B1 C1 c2:replaces_lost_disk", 0));
    }

    @Test
    void randomCluster_settlesWithoutLosingVotersOrItsQuorum() {
        var random = new SplittableRandom(1);
        for (int i = 0; i < 5000; i++) {
            settings.setVoters(random.nextBoolean() ? 3 : 5).setLeaderZone(random.nextBoolean() ? "b" : "");
            var members = new StringBuilder("A0");
            for (int n = random.nextInt(9); n > 0; n--) {
                members.append(' ')
                        .append("ABCabcd".charAt(random.nextInt(7)))
                        .append(n)
                        .append(CONDITIONS[random.nextInt(CONDITIONS.length)]);
            }
            long votersBefore = members.chars().filter(Character::isUpperCase).count();
            run(members.toString(), 0);
            assertTrue(view.voters().size() >= Math.min(votersBefore, settings.getVoters()), members::toString);
        }
    }

    private String run(String text, long movingFrom) {
        var members = Stream.of(text.split(" "))
                .map(MembershipPolicyTest::member)
                .collect(Collectors.toCollection(ArrayList::new));
        long leader = members.getFirst().id();
        var changes = new ArrayList<String>();
        while (true) {
            var successors = members.stream().map(MemberView::id).collect(Collectors.toCollection(ArrayList::new));
            successors.remove(Long.valueOf(leader));
            view = new ClusterView(
                    settings.build(), leader, members, successors, movingFrom, false, Duration.ofSeconds(1));
            long responding = view.voters().stream()
                    .filter(voter -> voter.is(Flag.RESPONDING))
                    .count();
            assertTrue(
                    changes.isEmpty() || responding > view.voters().size() / 2, () -> "no quorum: " + text + changes);
            assertTrue(changes.size() < 30, () -> "endless: " + text + changes);
            var next = MembershipPolicy.decide(view).orElse(null);
            if (next == null) return String.join(" ", changes);
            var member = next.member();
            movingFrom = next.movingFrom();
            var sign =
                    switch (next.action()) {
                        case PROMOTE -> {
                            member.flags().add(Flag.VOTER);
                            yield "+";
                        }
                        case DEMOTE -> {
                            member.flags().remove(Flag.VOTER);
                            yield "-";
                        }
                        case REMOVE -> {
                            members.remove(member);
                            yield "x";
                        }
                        default -> {
                            leader = member.id();
                            yield ">";
                        }
                    };
            changes.add(sign + member.name());
        }
    }

    private static MemberView member(String text) {
        var parts = List.of(text.split(":"));
        var name = parts.getFirst().toLowerCase(Locale.ROOT);
        var flags = EnumSet.of(Flag.RESPONDING, Flag.CAUGHT_UP, Flag.KNOWS_MEMBERSHIP, Flag.REACHABLE);
        var silences = Map.of("down", GRACE.minusMillis(1), "dead", GRACE, "gone", GRACE.multipliedBy(11));
        var silent = Duration.ZERO;
        var stable = GRACE;
        int failures = 0;
        for (var condition : parts.subList(1, parts.size())) {
            switch (condition) {
                case "down", "dead", "gone" -> {
                    flags = EnumSet.of(Flag.DOWN);
                    silent = silences.get(condition);
                    stable = Duration.ZERO;
                }
                case "lagging" -> flags.removeAll(Set.of(Flag.CAUGHT_UP, Flag.KNOWS_MEMBERSHIP));
                case "waiting" -> flags.addAll(Set.of(Flag.STOPPING, Flag.WAITING_TO_STOP));
                case "slow" -> flags.remove(Flag.RESPONDING);
                case "seen" -> flags.add(Flag.REACHABLE);
                case "unseen" -> flags.remove(Flag.REACHABLE);
                case "new" -> stable = Duration.ofSeconds(1);
                case "flapped" -> failures++;
                default -> flags.add(Flag.valueOf(condition.toUpperCase(Locale.ROOT)));
            }
        }
        if (Character.isUpperCase(text.charAt(0))) flags.add(Flag.VOTER);
        return new MemberView(name.hashCode(), name, name.substring(0, 1), flags, silent, stable, failures);
    }
}
