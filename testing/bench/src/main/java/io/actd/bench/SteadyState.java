package io.actd.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Measures a workload from the first round in which the JIT compiler uses under 5 % of a server's CPU time. The other
 * server's first round never counts, because that server has been idle during the warm-up, which makes the round slow.
 *
 * @param seconds the length of a round
 * @param rounds how many rounds count
 * @param maxWarmUpSeconds after rounds of this total length, the next ones count in any case, and the row says so
 */
record SteadyState(int seconds, int rounds, int maxWarmUpSeconds) {
    private static final double MAX_COMPILER_SHARE = 0.05;

    private record FirstRound(Sample sample, int warmUpSeconds) {}

    /** Each of the two functions runs one round on its server. */
    Comparison compare(String workload, Callable<Sample> ours, Callable<Sample> theirs) throws Exception {
        var first = warmUp(ours, 0);
        var our = new ArrayList<>(List.of(first.sample()));
        theirs.call();
        var their = new ArrayList<>(List.of(warmUp(theirs, seconds).sample()));
        for (int round = 1; round < rounds; round++) {
            // The servers alternate in going first, in case the host becomes slower or faster over time.
            if (round % 2 == 0) our.add(ours.call());
            their.add(theirs.call());
            if (round % 2 == 1) our.add(ours.call());
        }
        var conditions = rounds * seconds + " s after " + first.warmUpSeconds() + " s";
        if (!isSteady(our.getFirst()) || !isSteady(their.getFirst())) conditions += ", **not steady**";
        return new Comparison(workload, Sample.combine(our), Sample.combine(their), conditions);
    }

    private FirstRound warmUp(Callable<Sample> round, int elapsedSeconds) throws Exception {
        for (int elapsed = elapsedSeconds; ; elapsed += seconds) {
            var sample = round.call();
            if (isSteady(sample) || elapsed >= maxWarmUpSeconds) return new FirstRound(sample, elapsed);
        }
    }

    private static boolean isSteady(Sample sample) {
        return sample.perSecond() > 0 && sample.compilerShare() < MAX_COMPILER_SHARE;
    }
}
