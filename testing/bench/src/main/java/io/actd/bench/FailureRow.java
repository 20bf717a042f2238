package io.actd.bench;

import io.actd.testkit.fault.Fault;
import io.actd.testkit.fault.Fault.Kind;
import io.actd.testkit.fault.Fault.Target;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A row of the failure matrix.
 *
 * @param name its name in {@code RESULTS.md}, for example {@code cut-off-leader}
 */
record FailureRow(String name, Fault fault) {
    /**
     * The faults that restart a member come last, so that the others meet warm members. Only a follower flaps, because
     * a leader would soon become one.
     */
    private static final List<FailureRow> ALL = Stream.of(
                    ofBothRoles("silent", Kind.PAUSE, 0),
                    ofBothRoles("cut-off", Kind.ISOLATE, 0),
                    ofBothRoles("send-only", Kind.ISOLATE_INBOUND, 0),
                    ofBothRoles("receive-only", Kind.ISOLATE_OUTBOUND, 0),
                    List.of(new FailureRow("flapping-follower", new Fault(Kind.FLAPPING, Target.FOLLOWER, 1_500))),
                    ofBothRoles("slow", Kind.SLOW_CPU, 300),
                    ofBothRoles("hanging-disk", Kind.DISK_HANGS, 0),
                    ofBothRoles("full-disk", Kind.DISK_FULL, 0),
                    ofBothRoles("stopped", Kind.GRACEFUL_STOP, 0),
                    ofBothRoles("killed", Kind.KILL, 0),
                    ofBothRoles("damaged-store", Kind.STORE_DAMAGED, 0))
            .flatMap(List::stream)
            .toList();

    private static List<FailureRow> ofBothRoles(String prefix, Kind kind, int argument) {
        return List.of(
                new FailureRow(prefix + "-follower", new Fault(kind, Target.FOLLOWER, argument)),
                new FailureRow(prefix + "-leader", new Fault(kind, Target.LEADER, argument)));
    }

    /** The rows whose names contain a match, in the order in which they are played. */
    static List<FailureRow> select(Pattern only) {
        return ALL.stream().filter(row -> only.matcher(row.name).find()).toList();
    }
}
