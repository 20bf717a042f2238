package io.actd.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * The results of one workload on one server.
 *
 * @param perSecond operations per second
 * @param p50Micros median latency in microseconds
 * @param p99Micros 99th percentile in microseconds
 * @param cpuMicrosPerOp CPU time of the server per operation in microseconds
 * @param compilerShare the JIT compiler's part of that time, from 0 to 1
 * @param peakResidentMib peak RSS of the largest member
 * @param failed operations without a successful response
 */
record Sample(
        double perSecond,
        double p50Micros,
        double p99Micros,
        double cpuMicrosPerOp,
        double compilerShare,
        long peakResidentMib,
        long failed) {
    /** Combines rounds of equal length. Unlike a median, this includes work that only some rounds do. */
    static Sample combine(List<Sample> rounds) {
        ToDoubleFunction<Sample> cpu = round -> round.cpuMicrosPerOp * round.perSecond;
        return new Sample(
                mean(rounds, Sample::perSecond),
                mean(rounds, Sample::p50Micros),
                mean(rounds, Sample::p99Micros),
                mean(rounds, cpu) / mean(rounds, Sample::perSecond),
                mean(rounds, round -> round.compilerShare * cpu.applyAsDouble(round)) / mean(rounds, cpu),
                rounds.stream().mapToLong(Sample::peakResidentMib).max().orElseThrow(),
                rounds.stream().mapToLong(Sample::failed).sum());
    }

    private static double mean(List<Sample> rounds, ToDoubleFunction<Sample> figure) {
        return rounds.stream().mapToDouble(figure).average().orElseThrow();
    }

    /** Makes a sample from the latencies measured in {@code seconds}, in microseconds. Sorts the array. */
    static Sample of(long[] micros, double seconds, ResourceUsage.Totals used, long failed) {
        Arrays.sort(micros);
        int n = micros.length;
        if (n == 0) return new Sample(0, 0, 0, 0, used.compilerShare(), used.peakResidentMib(), failed);
        return new Sample(
                n / seconds,
                micros[n / 2],
                micros[(int) Math.min(n - 1L, n * 99L / 100)],
                used.cpuSeconds() * 1e6 / n,
                used.compilerShare(),
                used.peakResidentMib(),
                failed);
    }

    /** Reports this round on standard error. */
    Sample print(String workload, String server) {
        System.err.printf(
                Locale.ROOT,
                "%s: %s %.0f/s, CPU %.0f us/op, JIT %.1f %%, p50 %.0f us, p99 %.0f us, peak %d MiB, failed %d%n",
                workload,
                server,
                perSecond,
                cpuMicrosPerOp,
                100 * compilerShare,
                p50Micros,
                p99Micros,
                peakResidentMib,
                failed);
        return this;
    }
}
