package io.actd.bench;

import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The results of one workload on one server.
 *
 * @param perSecond operations per second
 * @param p50Micros median latency in microseconds
 * @param p99Micros 99th percentile in microseconds
 * @param cpuMicrosPerOp CPU time of the server per operation in microseconds
 * @param residentMib resident memory afterwards
 * @param failed operations without a successful response
 */
record Sample(
        double perSecond, double p50Micros, double p99Micros, double cpuMicrosPerOp, long residentMib, long failed) {
    /** The median of each figure, and the sum of the failures. */
    static Sample median(List<Sample> samples) {
        return new Sample(
                median(samples, Sample::perSecond),
                median(samples, Sample::p50Micros),
                median(samples, Sample::p99Micros),
                median(samples, Sample::cpuMicrosPerOp),
                (long) median(samples, Sample::residentMib),
                samples.stream().mapToLong(Sample::failed).sum());
    }

    private static double median(List<Sample> samples, ToDoubleFunction<Sample> figure) {
        return samples.stream().mapToDouble(figure).sorted().toArray()[samples.size() / 2];
    }

    /** Makes a sample from the latencies measured in {@code seconds}, in microseconds. Sorts the array. */
    static Sample of(long[] micros, double seconds, double cpuSeconds, long residentMib, long failed) {
        Arrays.sort(micros);
        int n = micros.length;
        if (n == 0) return new Sample(0, 0, 0, 0, residentMib, failed);
        return new Sample(
                n / seconds,
                micros[n / 2],
                micros[(int) Math.min(n - 1L, n * 99L / 100)],
                cpuSeconds * 1e6 / n,
                residentMib,
                failed);
    }
}
