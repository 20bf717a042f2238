package io.actd.simulation.fault;

import io.actd.simulation.cluster.FailureDetector;
import io.actd.simulation.cluster.FileDamage;
import io.actd.testkit.fault.Fault.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Generates random faults. */
public final class FaultGenerator {
    static final long UNTIL_HEALED_NANOS = 3_600_000_000_000L;

    /** A little more than the number of disk operations until a new member serves. */
    private static final int FIRST_START_DISK_OPERATIONS = 80;

    /** Drawn last, so that seeds without these faults are not affected by them. */
    private static final List<Kind> DISK_KINDS = List.of(Kind.DISK_ERRORS, Kind.DISK_FULL, Kind.FLIPPED_BIT);

    /**
     * Faults of a minority that the majority must tolerate indefinitely. Message loss is not among them: a leader with
     * lossy links stays leader, and calls may then take arbitrarily long.
     */
    private static final List<Kind> MINORITY_KINDS = List.of(
            Kind.ISOLATE,
            Kind.ISOLATE_INBOUND,
            Kind.ISOLATE_OUTBOUND,
            Kind.DISCONNECT_PAIR,
            Kind.PAUSE,
            Kind.OFF,
            Kind.DROP_CLIENT_CALLS,
            Kind.SLOW_DISK,
            Kind.DISK_FULL,
            Kind.SLOW_NET);

    private static final List<Kind> DISK_LOSS_KINDS = List.of(Kind.DISK_LOST, Kind.DISKS_MISSING, Kind.DISK_CLONED);

    /** Faults that do not change the leader, which alone knows what a rolled-back disk had acknowledged. */
    private static final List<Kind> ROLLBACK_KINDS =
            List.of(Kind.DISK_ROLLBACK, Kind.SLOW_NET, Kind.SLOW_DISK, Kind.CLOCK_JUMP);

    private static final List<Kind> GENERAL_KINDS = EnumSet.range(Kind.KILL, Kind.DROP_CLIENT_CALLS).stream()
            .filter(kind ->
                    !DISK_KINDS.contains(kind) && !DISK_LOSS_KINDS.contains(kind) && kind != Kind.CRASH_IN_FIRST_START)
            .filter(kind -> kind != Kind.OFF && kind != Kind.DROP_CLIENT_CALLS && kind != Kind.DISK_ROLLBACK)
            .toList();

    /** The faults that need an operator who changes the members by hand. */
    private static final Set<Kind> MANUAL_KINDS =
            EnumSet.of(Kind.MEMBER_LEAVES, Kind.MEMBER_JOINS, Kind.MEMBER_REPLACED, Kind.FLIPPED_BIT);

    private FaultGenerator() {}

    /** Returns a mix of faults for a managed cluster, of which many outlast a grace period. */
    public static List<PlannedFault> managed(SplittableRandom random, int hosts, Duration duration) {
        var faults = new ArrayList<>(mixed(random, hosts, duration));
        faults.removeIf(fault -> MANUAL_KINDS.contains(fault.kind()));
        var kinds = randomSubset(List.copyOf(EnumSet.range(Kind.PROCESS_DIES, Kind.FAULT_IN_CHANGE)), random);
        kinds.addAll(randomSubset(
                List.of(Kind.OFF, Kind.ISOLATE_INBOUND, Kind.ISOLATE_OUTBOUND, Kind.DISK_LOST, Kind.FAULT_IN_CHANGE),
                random));
        if (kinds.contains(Kind.PROCESS_DIES)) kinds.add(Kind.PROCESS_STARTS);
        for (var fault : draw(kinds, random.nextLong(2_000_000_000L, 6_000_000_000L), hosts, duration, random)) {
            faults.add(fault.lasting(random.nextLong(15_000_000_000L)));
        }
        faults.addAll(addresses(random, hosts, duration));
        faults.addAll(partialFailures(random, hosts, duration));
        faults.sort(Comparator.comparingLong(PlannedFault::atNanos));
        return faults;
    }

    /** Returns a mix of faults for that duration: few for some seeds, many for others, or only one kind. */
    public static List<PlannedFault> mixed(SplittableRandom random, int members, Duration duration) {
        var kinds = randomSubset(GENERAL_KINDS, random);
        long meanGapNanos = 1_000_000_000L + random.nextLong(9_000_000_000L);
        var faults = new ArrayList<>(draw(kinds, meanGapNanos, members, duration, random));
        if (random.nextInt(4) == 0) {
            faults.addAll(draw(randomSubset(DISK_KINDS, random), 2 * meanGapNanos, members, duration, random));
        }
        if (random.nextInt(4) == 0) faults.addAll(bursts(members, duration, random));
        if (random.nextInt(4) == 0) faults.addAll(firstStartCrashes(members, random));
        faults.sort(Comparator.comparingLong(PlannedFault::atNanos));
        return faults;
    }

    /** Returns bursts: a few seconds with so many faults that the cluster cannot recover between them. */
    private static List<PlannedFault> bursts(int members, Duration duration, SplittableRandom random) {
        var faults = new ArrayList<PlannedFault>();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            long begin = random.nextLong(duration.toNanos());
            var length = Duration.ofMillis(1_000 + random.nextInt(4_000));
            for (var fault : draw(
                    randomSubset(GENERAL_KINDS, random), 50_000_000L << random.nextInt(3), members, length, random)) {
                faults.add(fault.delayedBy(begin));
            }
        }
        return faults;
    }

    /** Returns crashes that are armed at time 0, so that they hit initial members as well as hosts that join later. */
    private static List<PlannedFault> firstStartCrashes(int members, SplittableRandom random) {
        var faults = new ArrayList<PlannedFault>();
        for (int host = 0; host < members; host++) {
            int operation = random.nextInt(FIRST_START_DISK_OPERATIONS);
            if (random.nextBoolean()) faults.add(new PlannedFault(0, Kind.CRASH_IN_FIRST_START, host, 0, operation));
        }
        return faults;
    }

    /**
     * Returns, for one seed in four, disks that are lost permanently, a majority of disks that is missing temporarily,
     * or cloned disks.
     */
    public static List<PlannedFault> lostDisks(SplittableRandom random, int members, Duration duration) {
        if (random.nextInt(4) != 0) return List.of();
        long meanGapNanos = 2_000_000_000L + random.nextLong(18_000_000_000L);
        return draw(randomSubset(DISK_LOSS_KINDS, random), meanGapNanos, members, duration, random);
    }

    /** Returns, for one seed in three, wrong, reused, swapped and changed peer addresses. */
    public static List<PlannedFault> addresses(SplittableRandom random, int hosts, Duration duration) {
        if (hosts < 2 || random.nextInt(3) != 0) return List.of();
        var kinds = randomSubset(List.copyOf(EnumSet.range(Kind.ADDRESS_WRONG, Kind.ADDRESSES_CHANGED)), random);
        return draw(kinds, random.nextLong(3_000_000_000L, 20_000_000_000L), hosts, duration, random);
    }

    /**
     * Returns, for one seed in two, slow CPUs and WALs, hanging stores, low bandwidth and false alarms. Many last long
     * enough for a handover.
     */
    public static List<PlannedFault> partialFailures(SplittableRandom random, int hosts, Duration duration) {
        if (random.nextBoolean()) return List.of();
        var kinds = randomSubset(List.copyOf(EnumSet.range(Kind.SLOW_CPU, Kind.FALSE_ALARM)), random);
        return draw(kinds, random.nextLong(2_000_000_000L, 12_000_000_000L), hosts, duration, random).stream()
                .map(fault -> fault.lasting(random.nextLong(8_000_000_000L)))
                .toList();
    }

    /**
     * Returns, for one seed in four, rounds of damage in which each store may be hit, and a stopped member may fall
     * behind.
     */
    public static List<PlannedFault> damagedStores(SplittableRandom random, int hosts, Duration duration) {
        if (hosts < 2 || random.nextInt(4) != 0) return List.of();
        var faults = new ArrayList<PlannedFault>();
        for (var off :
                draw(List.of(Kind.OFF), random.nextLong(3_000_000_000L, 15_000_000_000L), hosts, duration, random)) {
            if (random.nextBoolean()) faults.add(off);
            for (int left = random.nextInt(1, 2 * hosts); left > 0; left--) {
                faults.add(of(Kind.STORE_DAMAGED, off.atNanos() + random.nextLong(500_000_000L), hosts, random));
            }
        }
        return faults;
    }

    /** Returns disk rollbacks, mixed with faults that do not change the leader. */
    public static List<PlannedFault> diskRollbacks(SplittableRandom random, int members, Duration duration) {
        long meanGapNanos = 1_000_000_000L + random.nextLong(4_000_000_000L);
        var faults = new ArrayList<PlannedFault>();
        for (var fault : draw(ROLLBACK_KINDS, meanGapNanos, members, duration, random)) {
            faults.add(
                    fault.kind() == Kind.CLOCK_JUMP
                            ? fault
                            : fault.withArgument(tolerableArgument(fault.kind(), random)));
        }
        return faults;
    }

    /** Returns one join for each spare host, first as a learner or directly as a voter. */
    public static List<PlannedFault> growth(SplittableRandom random, int spares, Duration duration) {
        var joins = new ArrayList<PlannedFault>();
        long gapNanos = duration.toNanos() / (spares + 1);
        for (int i = 0; i < spares; i++) {
            long at = i * gapNanos + random.nextLong(gapNanos);
            joins.add(new PlannedFault(at, Kind.MEMBER_JOINS, 0, 0, random.nextInt(2)));
        }
        return joins;
    }

    /** Returns the largest clock drift of these faults, e.g. 0.01 for one percent. */
    public static double maxClockDrift(List<PlannedFault> faults) {
        return faults.stream()
                .filter(fault -> fault.kind() == Kind.CLOCK_DRIFT)
                .mapToDouble(fault -> Math.abs(fault.argument()) / 1000.0)
                .max()
                .orElse(0);
    }

    /** Returns, for one seed in four, faults of a minority that start at {@code from}, when all other faults heal. */
    public static List<PlannedFault> ofMinority(SplittableRandom random, int hosts, Duration from) {
        var faults = new ArrayList<PlannedFault>();
        int maxFaults = random.nextInt(4) == 0 ? (hosts - 1) / 2 : 0;
        int first = random.nextInt(hosts);
        for (int i = 0; i < maxFaults && (i == 0 || random.nextBoolean()); i++) {
            var kind = MINORITY_KINDS.get(random.nextInt(MINORITY_KINDS.size()));
            int host = i == 0 && random.nextBoolean() ? PlannedFault.LEADER : (first + i) % hosts;
            int argument = tolerableArgument(kind, random);
            faults.add(new PlannedFault(from.toNanos(), kind, host, UNTIL_HEALED_NANOS, argument));
        }
        return faults;
    }

    /** Picks a strength at which calls still succeed if the affected member stays leader. */
    private static int tolerableArgument(Kind kind, SplittableRandom random) {
        return switch (kind) {
            case DISCONNECT_PAIR -> random.nextInt(3);
            case SLOW_DISK -> 1 << random.nextInt(7);
            case SLOW_NET -> AffectedLinks.HOST_LINKS.argument(1 << random.nextInt(8));
            default -> 0;
        };
    }

    private static List<Kind> randomSubset(List<Kind> all, SplittableRandom random) {
        var kinds = new ArrayList<Kind>();
        for (var kind : all) {
            if (random.nextInt(3) == 0) kinds.add(kind);
        }
        if (kinds.isEmpty()) kinds.add(all.get(random.nextInt(all.size())));
        return kinds;
    }

    private static List<PlannedFault> draw(
            List<Kind> kinds, long meanGapNanos, int members, Duration duration, SplittableRandom random) {
        var faults = new ArrayList<PlannedFault>();
        for (long at = random.nextLong(meanGapNanos * 2);
                at < duration.toNanos();
                at += random.nextLong(meanGapNanos * 2)) {
            var fault = of(kinds.get(random.nextInt(kinds.size())), at, members, random);
            if (members > 1 || fault.fitsOneMember()) faults.add(fault);
        }
        return faults;
    }

    private static PlannedFault of(Kind kind, long at, int members, SplittableRandom random) {
        int host = kind == Kind.MOVE_LEADER ? random.nextInt(members) : random.nextInt(members + 1) - 1;
        long duration = random.nextInt(3) == 0 ? random.nextLong(8_000_000_000L) : random.nextLong(1_500_000_000L);
        int argument =
                switch (kind) {
                    case CRASH_AT_FAILPOINT -> random.nextInt(1000);
                    case DISK_ERRORS -> 1 << random.nextInt(10);
                    case DISK_FULL -> 1 << random.nextInt(17);
                    case FLIPPED_BIT -> random.nextInt(8);
                    case STORE_DAMAGED -> random.nextInt(FileDamage.Kind.values().length);
                    case SLOW_DISK, SLOW_WAL -> 1 << random.nextInt(12);
                    case SLOW_CPU -> random.nextInt(20, 600);
                    case STORE_HANGS -> random.nextInt(2);
                    case LOW_BANDWIDTH -> AffectedLinks.random(random, members).argument(8 << random.nextInt(6));
                    case FALSE_ALARM -> 1 + random.nextInt(members);
                    case CLOCK_JUMP -> random.nextInt(7200) - 3600;
                    case CLOCK_DRIFT -> random.nextInt(200) - 100;
                    case SPLIT, SPLIT_ONE_WAY -> members > 1 ? random.nextInt((1 << (members - 1)) - 1) : 0;
                    case RING -> members > 3 ? random.nextInt(2) : 1; // in a ring of three all are neighbours
                    case LOSSY -> AffectedLinks.random(random, members).argument(10 + random.nextInt(300));
                    case MEMBER_JOINS, MEMBER_REPLACED, DRAIN -> random.nextInt(2);
                    case GRACEFUL_STOP -> random.nextInt(3);
                    case VOTERS_SET -> random.nextBoolean() ? 3 : 5;
                    case DETECTOR_LIES -> random.nextInt(FailureDetector.Lie.values().length);
                    case FAULT_IN_CHANGE -> random.nextInt(ChangeFault.values().length);
                    case SLOW_NET, SLOW_ACKS ->
                        AffectedLinks.random(random, members).argument(1 << random.nextInt(10));
                    default -> 0;
                };
        return new PlannedFault(at, kind, host, duration, argument);
    }
}
