package io.actd.bench;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * The results of one workload on one server.
 *
 * @param perSecond operations per second
 * @param p50Micros median latency in microseconds
 * @param p99Micros 99th percentile in microseconds
 * @param maxMicros longest latency in microseconds
 * @param cpuMicrosPerOp CPU time of the server per operation in microseconds
 * @param residentMib resident memory afterwards
 * @param failed operations without a successful response
 */
record Sample(
        double perSecond,
        double p50Micros,
        double p99Micros,
        double maxMicros,
        double cpuMicrosPerOp,
        long residentMib,
        long failed) {
    /** The sample with the median throughput. */
    static Sample median(List<Sample> samples) {
        return samples.stream()
                .sorted(Comparator.comparingDouble(Sample::perSecond))
                .skip(samples.size() / 2)
                .findFirst()
                .orElseThrow();
    }

    /** Makes a sample from the latencies measured in {@code seconds}, in microseconds. Sorts the array. */
    static Sample of(long[] micros, double seconds, double cpuSeconds, long residentMib, long failed) {
        Arrays.sort(micros);
        int n = micros.length;
        if (n == 0) return new Sample(0, 0, 0, 0, 0, residentMib, failed);
        return new Sample(
                n / seconds,
                micros[n / 2],
                micros[(int) Math.min(n - 1L, n * 99L / 100)],
                micros[n - 1],
                cpuSeconds * 1e6 / n,
                residentMib,
                failed);
    }
}
