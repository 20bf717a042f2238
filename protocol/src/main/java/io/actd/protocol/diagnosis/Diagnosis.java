package io.actd.protocol.diagnosis;

import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.Finding;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.peer.PeerProto.MemberReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What is known about a cluster, from which the {@link #findings} follow without I/O or a clock. Missing figures cause no finding. The
 * checks are listed in docs/operations/troubleshooting.md.
 *
 * @param observations by member ID
 * @param events newest first
 * @param unixMillis the current time on the clock of the events
 * @param namesClients whether the reader may learn the names of clients
 */
public record Diagnosis(
        ClusterStatusResponse status,
        Map<Long, Observation> observations,
        List<ClusterEvent> events,
        long unixMillis,
        Duration electionTimeout,
        boolean namesClients) {

    /** Returns what is wrong, critical findings first. */
    public List<Finding> findings() {
        var found = new Findings();
        new ClusterChecks(this, found).run();
        for (var member : status.getMembersList()) {
            new PeerChecks(this, member, found).run();
            new ResourceChecks(this, member, found).run();
        }
        return found.toList();
    }

    Observation of(MemberStatus member) {
        return observations.getOrDefault(member.getMember().getID(), Observation.NONE);
    }

    Stream<MemberReport> reports() {
        return observations.values().stream().map(Observation::report);
    }

    Stream<ClusterEvent> recent(ClusterEvent.Kind kind, Duration period) {
        return events.stream()
                .filter(event -> event.getKind() == kind && unixMillis - event.getUnixMillis() < period.toMillis());
    }

    String name(MemberStatus member) {
        return name(member.getMember().getID());
    }

    String name(long id) {
        return status.getMembersList().stream()
                .map(MemberStatus::getMember)
                .filter(member -> member.getID() == id && !member.getName().isEmpty())
                .map(Member::getName)
                .findAny()
                .orElse(Long.toHexString(id));
    }

    String observer() {
        return name(status.getHeader().getMemberId());
    }

    String compactCommand() {
        return "actdctl compaction --physical " + status.getHeader().getRevision();
    }
}
