package io.actd.bench;

import java.util.ArrayList;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** The medians of one workload on actd and on etcd. */
record Comparison(String workload, Sample ours, Sample theirs) {
    /** One run of the workload. */
    interface Run {
        Sample on(ServerUnderTest target) throws Exception;
    }

    /** Runs a workload on both servers in each round, and reports progress on standard error. */
    static Comparison measure(String workload, ServerUnderTest ours, ServerUnderTest theirs, int rounds, Run run)
            throws Exception {
        var our = new ArrayList<Sample>();
        var their = new ArrayList<Sample>();
        for (int round = 0; round < rounds; round++) {
            // The servers alternate in going first, in case the host becomes slower or faster over time.
            boolean oursFirst = round % 2 == 0;
            for (boolean isOurs : new boolean[] {oursFirst, !oursFirst}) {
                var target = isOurs ? ours : theirs;
                var sample = run.on(target);
                System.err.printf(
                        Locale.ROOT,
                        "%s: %s %.0f/s CPU %.0f us/op p50 %.0f us p99 %.0f us failed %d%n",
                        workload,
                        target.name,
                        sample.perSecond(),
                        sample.cpuMicrosPerOp(),
                        sample.p50Micros(),
                        sample.p99Micros(),
                        sample.failed());
                (isOurs ? our : their).add(sample);
            }
        }
        return new Comparison(workload, Sample.median(our), Sample.median(their));
    }

    /** actd's figure divided by etcd's. */
    double ratio(ToDoubleFunction<Sample> figure) {
        return figure.applyAsDouble(ours) / figure.applyAsDouble(theirs);
    }
}
