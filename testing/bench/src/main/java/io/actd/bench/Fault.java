package io.actd.bench;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A row of the benchmark of failures. */
record Fault(Kind kind, boolean onLeader) implements Comparable<Fault> {
    enum Kind {
        DEAD("dead-ROLE", "The ROLE's process dies", 7),
        SILENT("silent-ROLE", "The ROLE's host goes silent", 7),
        SLOW("slow-ROLE", "The ROLE gets 3 % of the CPU time", 12),
        HANGING("hanging-ROLE", "The ROLE's store hangs", 16),
        BURST("burst-ROLE", "1 000 Puts at once on the ROLE, members 180 ms apart", 0),
        LARGE_PUT("large-put-ROLE", "A Put of 1.2 MB on the ROLE over 5 Mbit/s", 0),
        LEARNER("learner", "A learner fetches 3 MB over 1 Mbit/s", 0);

        private final String option;
        private final String title;

        /** For how long requests are sent during the fault of a member; 0 for a fault of the network. */
        final int seconds;

        Kind(String option, String title, int seconds) {
            this.option = option;
            this.title = title;
            this.seconds = seconds;
        }
    }

    /** The faults of these kinds whose names match, each first on the leader and then on a follower. */
    static List<Fault> select(Pattern only, Kind... kinds) {
        return Arrays.stream(kinds)
                .flatMap(kind -> Stream.of(new Fault(kind, true), new Fault(kind, false)))
                .filter(fault -> fault.onLeader || fault.kind != Kind.LEARNER)
                .filter(fault -> only.matcher(fault.withRole(fault.kind.option)).find())
                .toList();
    }

    String title() {
        return withRole(kind.title);
    }

    private String withRole(String text) {
        return text.replace("ROLE", onLeader ? "leader" : "follower");
    }

    /** The index of the member that has the fault, or that gets the requests if the network has it. */
    int member(Cluster cluster) {
        return (cluster.leader() + (onLeader ? 0 : 1)) % Cluster.SIZE;
    }

    @Override
    public int compareTo(Fault other) {
        return Comparator.comparing(Fault::kind)
                .thenComparing(fault -> !fault.onLeader)
                .compare(this, other);
    }
}
