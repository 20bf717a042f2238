package io.actd.testkit.fault;

import static io.actd.testkit.fault.Fault.Kind.CLOCK_JUMP;
import static io.actd.testkit.fault.Fault.Kind.DISK_ERRORS;
import static io.actd.testkit.fault.Fault.Kind.DISK_LOST;
import static io.actd.testkit.fault.Fault.Kind.FLIPPED_BIT;
import static io.actd.testkit.fault.Fault.Kind.GRACEFUL_STOP;
import static io.actd.testkit.fault.Fault.Kind.ISOLATE;
import static io.actd.testkit.fault.Fault.Kind.ISOLATE_INBOUND;
import static io.actd.testkit.fault.Fault.Kind.ISOLATE_OUTBOUND;
import static io.actd.testkit.fault.Fault.Kind.KILL;
import static io.actd.testkit.fault.Fault.Kind.LOSSY;
import static io.actd.testkit.fault.Fault.Kind.MEMBER_REPLACED;
import static io.actd.testkit.fault.Fault.Kind.MOVE_LEADER;
import static io.actd.testkit.fault.Fault.Kind.PAUSE;
import static io.actd.testkit.fault.Fault.Kind.POWER_LOSS;
import static io.actd.testkit.fault.Fault.Kind.RING;
import static io.actd.testkit.fault.Fault.Kind.SLOW_WAL;
import static io.actd.testkit.fault.Fault.Kind.UNPLUGGED;
import static io.actd.testkit.fault.Fault.Target.ALL;
import static io.actd.testkit.fault.Fault.Target.FIRST;
import static io.actd.testkit.fault.Fault.Target.FOLLOWER;
import static io.actd.testkit.fault.Fault.Target.LEADER;
import static io.actd.testkit.fault.Fault.Target.SECOND;
import static io.actd.testkit.fault.Fault.Target.THIRD;

import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The scenarios, grouped by what a cluster of real processes needs to play them. The simulation plays {@link #all}.
 *
 * <p>A scenario needs no assertion about the data, because the cluster checks the history of its clients.
 */
public final class Scenarios {
    private static final int WRITES = TestSize.of(100, 300);
    private static final int HOUR_SECONDS = 3_600;

    /** Longer than an election takes. */
    private static final Duration OUTAGE = Duration.ofSeconds(3);

    /** Longer than the TTL of every lease. */
    private static final Duration LONG_PAUSE = Duration.ofSeconds(TestSize.of(5, 30));

    /** Track record D1, R2, R3 and L6. */
    public static final Scenario LEADER_KILLED = survives("leader killed", KILL, LEADER);

    /** The old leader serves no stale read and expires no lease (track record R1 and L1). */
    public static final Scenario LEADER_PAUSED = Scenario.named("leader paused")
            .inject(PAUSE, LEADER)
            .lasting(LONG_PAUSE)
            .then(recoveryWithoutLeader());

    /** Track record R2, and §8. */
    public static final Scenario LEADER_ISOLATED = replacesLeader("leader isolated", ISOLATE, 0);

    /** Thesis §3.10. */
    public static final Scenario LEADER_MOVED = survives("leader moved", MOVE_LEADER, FOLLOWER);

    /** The follower falls behind the entries that the leader keeps in memory. */
    public static final Scenario FOLLOWER_KILLED = Scenario.named("follower killed")
            .inject(KILL, FOLLOWER)
            .awaitWrites(TestSize.of(300, 1_000))
            .heal()
            .awaitWrites(WRITES);

    public static final Scenario FOLLOWER_PAUSED = survives("follower paused", PAUSE, FOLLOWER);

    /** The follower keeps requesting votes (thesis §9.6). */
    public static final Scenario FOLLOWER_RECEIVES_NOTHING = Scenario.named("follower receives nothing")
            .inject(ISOLATE_INBOUND, FOLLOWER)
            .lasting(OUTAGE)
            .then(recovery());

    /** The member is removed, and is added again with an empty disk (track record M5 and W1). */
    public static final Scenario MEMBER_REMOVED_AND_ADDED = survives("member replaced", MEMBER_REPLACED, FOLLOWER);

    /** The member votes again without the help of an operator. */
    public static final Scenario LEADER_LOSES_DISK = survives("leader loses its disk", DISK_LOST, LEADER);

    public static final Scenario SINGLE_MEMBER_KILLED =
            interrupts("only member killed", KILL).withMembers(1);

    /** No other member has the data that the disk loses (track record D2). */
    public static final Scenario SINGLE_MEMBER_LOSES_POWER = Scenario.named("only member loses power")
            .withMembers(1)
            .repeat(TestSize.of(1, 4), interrupts("one round", POWER_LOSS));

    /** Neither the other members nor the clients of the old leader get an error from the network. */
    public static final Scenario LEADER_UNPLUGGED = replacesLeader("leader unplugged", UNPLUGGED, 0);

    /** Leases and elections use only the monotonic clock (track record L2). */
    public static final Scenario LEADER_CLOCK_JUMPS = Scenario.named("leader's wall clock jumps")
            .then(clockJump(HOUR_SECONDS).lasting(OUTAGE).awaitWrites(100))
            .then(clockJump(-HOUR_SECONDS).lasting(OUTAGE).awaitWrites(100))
            .repeat(TestSize.of(1, 3), clockJump(HOUR_SECONDS).then(clockJump(0)))
            .awaitWrites(100)
            .expectSameTerm()
            .heal();

    public static final Scenario LEADER_DISK_SLOW = replacesLeader("leader's disk is slow", SLOW_WAL, 2_000);

    /** A member never truncates its WAL silently, and never votes with corrupt state (track record D12 and D15). */
    public static final Scenario FOLLOWER_WAL_DAMAGED =
            survives("bit flipped in a follower's WAL", FLIPPED_BIT, FOLLOWER);

    /** The leader must step down by itself, because the followers still receive its heartbeats (thesis §6.2). */
    public static final Scenario LEADER_RECEIVES_NOTHING =
            replacesLeader("leader receives nothing", ISOLATE_INBOUND, 0);

    public static final Scenario LEADER_SENDS_NOTHING = replacesLeader("leader sends nothing", ISOLATE_OUTBOUND, 0);

    /** A member gets no response from the member that it can reach, so no member wins a majority (§5.3). */
    public static final Scenario ONE_WAY_RING = stopsWrites("one-way ring", RING, 1, OUTAGE);

    public static final Scenario PACKETS_LOST = Scenario.named("a tenth of the packets lost")
            .inject(LOSSY, ALL, 100)
            .then(recovery());

    /** A member that comes back has all entries that it acknowledged (track record D14). */
    public static final Scenario ALL_LOSE_POWER = interrupts("all members lose power", POWER_LOSS);

    public static final Scenario LEADER_DISK_FAILS = Scenario.named("leader's disk fails")
            .inject(DISK_ERRORS, LEADER, 1_000)
            .then(recovery());

    /** Processes are killed, stopped, paused and replaced. */
    public static final List<Scenario> PROCESS_FAULTS = List.of(
            LEADER_KILLED,
            FOLLOWER_KILLED,
            // spec LM-1: nothing is acknowledged without a majority
            Scenario.named("majority killed")
                    .inject(KILL, FOLLOWER)
                    .inject(KILL, LEADER)
                    .expectNoWritesFor(OUTAGE)
                    .heal()
                    .awaitWrites(WRITES),
            interrupts("all members killed", KILL),
            LEADER_PAUSED,
            // track record L1: the election timeout and every TTL have elapsed, but no member knows it yet
            stopsWrites("all members paused", PAUSE, 0, LONG_PAUSE),
            LEADER_MOVED,
            // spec OP-62: a leader that is stopped transfers its leadership
            survives("leader stopped", GRACEFUL_STOP, LEADER),
            Scenario.named("rolling restart")
                    .then(restart(FIRST))
                    .then(restart(SECOND))
                    .then(restart(THIRD)),
            MEMBER_REMOVED_AND_ADDED,
            LEADER_DISK_SLOW,
            FOLLOWER_WAL_DAMAGED);

    /** The links between the members fail. */
    public static final List<Scenario> NETWORK_FAULTS = List.of(
            LEADER_ISOLATED,
            LEADER_RECEIVES_NOTHING,
            LEADER_SENDS_NOTHING,
            FOLLOWER_RECEIVES_NOTHING,
            ONE_WAY_RING,
            // the first partitions are shorter than an election, and the others longer
            Scenario.named("leader's partition flaps")
                    .repeat(4, briefPartition(Duration.ofMillis(400)))
                    .awaitWrites(100)
                    .repeat(2, briefPartition(Duration.ofMillis(1_500)))
                    .awaitWrites(100),
            PACKETS_LOST);

    /** Disks fail, or lose the data that was not synced. */
    public static final List<Scenario> DISK_FAULTS = List.of(
            survives("leader loses power", POWER_LOSS, LEADER),
            survives("follower loses power", POWER_LOSS, FOLLOWER),
            ALL_LOSE_POWER,
            LEADER_DISK_FAILS,
            LEADER_LOSES_DISK);

    /** Two of five members have a fault at the same time. Only the simulation plays these. */
    private static final List<Scenario> TWO_FAULTS = List.of(
            twoOfFive("follower loses its disk, and leader isolated", DISK_LOST, ISOLATE),
            twoOfFive("follower paused, and leader killed", PAUSE, KILL),
            twoOfFive("follower isolated, and leader paused", ISOLATE, PAUSE));

    private Scenarios() {}

    /** All scenarios of this class. */
    public static List<Scenario> all() {
        var others = List.of(
                FOLLOWER_PAUSED, SINGLE_MEMBER_KILLED, SINGLE_MEMBER_LOSES_POWER, LEADER_UNPLUGGED, LEADER_CLOCK_JUMPS);
        return Stream.of(PROCESS_FAULTS, NETWORK_FAULTS, DISK_FAULTS, TWO_FAULTS, others)
                .flatMap(List::stream)
                .toList();
    }

    /** Writes continue during the fault and after it. */
    private static Scenario survives(String name, Fault.Kind kind, Fault.Target target) {
        return Scenario.named(name).inject(kind, target).then(recovery());
    }

    /** The leader gets the fault, and another member takes over. */
    private static Scenario replacesLeader(String name, Fault.Kind kind, int argument) {
        return Scenario.named(name).inject(kind, LEADER, argument).then(recoveryWithoutLeader());
    }

    /** All members get the fault, and acknowledge no write until it is healed. */
    private static Scenario stopsWrites(String name, Fault.Kind kind, int argument, Duration time) {
        return Scenario.named(name)
                .inject(kind, ALL, argument)
                .expectNoWritesFor(time)
                .heal()
                .awaitWrites(WRITES);
    }

    /** All members end at once, and start again. */
    private static Scenario interrupts(String name, Fault.Kind kind) {
        return Scenario.named(name).awaitWrites(WRITES).inject(kind, ALL).heal().awaitWrites(WRITES);
    }

    private static Scenario twoOfFive(String name, Fault.Kind ofFollower, Fault.Kind ofLeader) {
        return Scenario.named(name)
                .withMembers(5)
                .inject(ofFollower, FOLLOWER)
                .inject(ofLeader, LEADER)
                .then(recovery());
    }

    private static Scenario recovery() {
        return Scenario.part().awaitWrites(WRITES).heal().awaitWrites(WRITES);
    }

    private static Scenario recoveryWithoutLeader() {
        return Scenario.part().awaitHealthyLeader().then(recovery());
    }

    private static Scenario restart(Fault.Target member) {
        return Scenario.part().inject(GRACEFUL_STOP, member).then(recovery());
    }

    private static Scenario briefPartition(Duration time) {
        return Scenario.part().inject(ISOLATE, LEADER).lasting(time).heal();
    }

    private static Scenario clockJump(int seconds) {
        return Scenario.part().inject(CLOCK_JUMP, LEADER, seconds);
    }
}
