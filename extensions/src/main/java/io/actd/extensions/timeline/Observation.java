package io.actd.extensions.timeline;

import io.actd.protocol.peer.PeerProto.MemberReport;
import java.time.Duration;

/**
 * The result of asking one member for its report.
 *
 * @param report with the samples of the last minute; the default instance if the member has not responded
 * @param roundTripMillis the shortest of all attempts; the timeout if the member has not responded
 * @param clockOffsetMillis by how much its clock is certainly ahead of the observer's; negative if it is behind
 */
public record Observation(MemberReport report, long roundTripMillis, long clockOffsetMillis) {
    /** The result for a member that was not asked, because it is disconnected. */
    public static final Observation NONE = new Observation(MemberReport.getDefaultInstance(), 0, 0);

    /** Returns whether the member has supplied the report itself. */
    public boolean hasResponded() {
        return report.hasPosition();
    }

    /** Returns whether a round trip takes more than a fifth of the election timeout. */
    public boolean isSlow(Duration electionTimeout) {
        return roundTripMillis > electionTimeout.toMillis() / 5;
    }
}
