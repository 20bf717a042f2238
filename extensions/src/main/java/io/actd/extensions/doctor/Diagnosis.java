package io.actd.extensions.doctor;

import io.actd.extensions.timeline.Observation;
import io.actd.extensions.timetravel.MassDelete;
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
 * What is known about a cluster, from which the {@link #findings} follow without I/O or a clock. Missing figures cause
 * no finding. The checks are listed in docs/operations/troubleshooting.md.
 *
 * @param observations by member ID
 * @param events newest first
 * @param massDeletes oldest first
 * @param unixMillis the current time on the clock of the events
 * @param namesClients whether the reader may learn the names of clients, files and certificates
 */
public record Diagnosis(
        ClusterStatusResponse status,
        Map<Long, Observation> observations,
        List<ClusterEvent> events,
        List<MassDelete> massDeletes,
        long unixMillis,
        Duration electionTimeout,
        boolean namesClients) {

    /** Returns what is wrong, critical findings first. */
    public List<Finding> findings() {
        var found = new Findings();
        new ClusterChecks(this, found).run();
        new StandbyChecks(status.getStandby(), unixMillis, found).run();
        for (var member : status.getMembersList()) {
            new PeerChecks(this, member, found).run();
            new ResourceChecks(this, member, found).run();
            new KeyFileChecks(this, member, found).run();
        }
        if (status.getLeader() == 0) found.removeCommandsThatNeedALeader();
        return found.toList();
    }

    /** Returns the finding that two clusters are mixed up, for which a tool may have evidence of its own. */
    public static Finding.Builder secondCluster(String evidence) {
        return Finding.newBuilder()
                .setCheck("second-cluster")
                .setCritical(true)
                .setSummary("There is a second cluster")
                .setEvidence(evidence)
                .setAdvice("The two exchange no data, so clients that reach both see different keys. If"
                        + " an address belongs to an unrelated cluster, correct it. "
                        + "Otherwise decide which one has the right data, stop the members of the"
                        + " other, move their data directories aside, and add them again.");
    }

    Observation of(MemberStatus member) {
        return of(member.getMember().getID());
    }

    Observation of(long id) {
        return observations.getOrDefault(id, Observation.NONE);
    }

    List<MemberStatus> voters() {
        return status.getMembersList().stream()
                .filter(each -> !each.getMember().getIsLearner())
                .toList();
    }

    Stream<MemberReport> reports() {
        return observations.values().stream().map(Observation::report);
    }

    Stream<ClusterEvent> recent(ClusterEvent.Kind kind, Duration period) {
        return events.stream()
                .filter(event -> event.getKind() == kind && unixMillis - event.getUnixMillis() < period.toMillis());
    }

    String name(MemberStatus member) {
        return Survivors.name(member);
    }

    String name(long id) {
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getID() == id)
                .map(this::name)
                .findAny()
                .orElse(Long.toHexString(id));
    }

    String observer() {
        return name(status.getHeader().getMemberId());
    }

    /**
     * Extends the advice of a finding about space with a compaction, which stops short of any mass delete. The finding
     * must have no command yet, because a pasted compaction would run even if that command failed.
     */
    Finding.Builder withCompaction(Finding.Builder finding) {
        long current = status.getHeader().getRevision();
        long revision = massDeletes.isEmpty() ? current : massDeletes.get(0).afterRevision();
        finding.setAdvice(finding.getAdvice()
                + (massDeletes.isEmpty()
                        ? " A compaction frees the space of deleted keys and old versions,"
                                + " but no earlier change can be undone afterwards."
                        : " A compaction beyond revision " + revision
                                + " makes the mass delete final. Only if that was intended, compact at revision "
                                + current + " to free its space."));
        long compacted =
                of(status.getHeader().getMemberId()).report().getResources().getCompactedRevision();
        return revision > compacted ? finding.addCommands("actdctl compaction --physical " + revision) : finding;
    }
}
