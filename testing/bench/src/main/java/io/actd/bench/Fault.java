package io.actd.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A row of the failure matrix. {@link FaultInjector} defines the kinds. */
record Fault(Kind kind, boolean onLeader) {
    /** The kinds that restart a member come last, so that the others meet warm members. */
    enum Kind {
        SILENT,
        CUT_OFF,
        SEND_ONLY,
        RECEIVE_ONLY,
        FLAPPING,
        SLOW,
        HANGING_DISK,
        FULL_DISK,
        STOPPED,
        KILLED,
        DAMAGED_STORE
    }

    /**
     * The faults whose names contain a match, each first on a follower and then on the leader. Only a follower flaps,
     * because a leader would soon become one.
     */
    static List<Fault> select(Pattern only) {
        return Arrays.stream(Kind.values())
                .flatMap(kind -> Stream.of(new Fault(kind, false), new Fault(kind, true)))
                .filter(fault -> !(fault.kind == Kind.FLAPPING && fault.onLeader))
                .filter(fault -> only.matcher(fault.name()).find())
                .toList();
    }

    /** For example, {@code cut-off-leader}. */
    String name() {
        return kind.name().toLowerCase(Locale.ROOT).replace('_', '-') + (onLeader ? "-leader" : "-follower");
    }
}
