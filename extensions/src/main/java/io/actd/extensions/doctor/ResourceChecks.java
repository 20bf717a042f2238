package io.actd.extensions.doctor;

import static io.actd.extensions.doctor.Findings.duration;
import static io.actd.extensions.doctor.Findings.quoted;

import io.actd.actors.api.MemberEvent;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.MemberReport;
import io.actd.protocol.peer.PeerProto.Resources;
import java.time.Duration;

/** The checks of one member's disk, space and clients. */
record ResourceChecks(Diagnosis cluster, MemberStatus member, Findings found) {
    private static final long SLOW_FSYNC_MILLIS = 50;
    private static final long MIN_FSYNCS = 5;
    private static final long STALLED_FSYNC_MILLIS = 5000;
    private static final double NEARLY_FULL = 0.8;
    private static final long MIN_FREE_BYTES = 512 << 20;
    private static final Duration REPAIR_PERIOD = Duration.ofDays(1);
    private static final double FLOOD_SHARE = 0.5;
    private static final long FLOOD_REJECTIONS = 100;
    private static final long FLOOD_WAITING_REQUESTS = 20;

    void run() {
        var report = cluster.of(member).report();
        var resources = report.getResources();
        if (member.getDegraded()) degradation();
        else service();
        damage(resources);
        fsyncs(report);
        store(resources);
        heap(resources);
        disk(resources);
        clients(report.getActivity());
    }

    private String name() {
        return cluster.name(member);
    }

    private void degradation() {
        found.add("degraded-member", name() + " is much slower than the other members")
                .setCritical(true)
                .setEvidence("It is " + member.getProblem() + ".")
                .setAdvice("Check its CPU limit, the load of its host, the disk of its data directory and its network. "
                        + "It becomes ready again by itself once it keeps up. If its"
                        + " store hangs, repair the disk and restart it.")
                .addCommands("vmstat 1 5")
                .addCommands("iostat -x 1 5");
    }

    private void service() {
        if (member.getProblem().isEmpty()
                || cluster.status().getAlarmsList().stream()
                        .anyMatch(alarm ->
                                alarm.getMemberID() == member.getMember().getID())) {
            return;
        }
        found.add("out-of-service", name() + " has a problem with its space or its store")
                .setCritical(true)
                .setEvidence("It reports: " + member.getProblem() + ".")
                .setAdvice(
                        "It recovers by itself once it has space again, or the leader has replaced its corrupt store.")
                .addCommands("actdctl cluster status");
    }

    private void damage(Resources resources) {
        long lost = resources.getLostRecords();
        if (resources.getDamagedRecords() == 0) {
            repairs();
            return;
        }
        found.add("damaged-records", name() + " has damaged records")
                .setCritical(lost > 0)
                .setEvidence("Damaged records: " + resources.getDamagedRecords()
                        + ". Without an intact copy on any member: " + lost + ".")
                .setAdvice(
                        lost > 0
                                ? "Its log names the keys. Write or delete them and compact, or "
                                        + MemberEvent.RecordsLost.ADVICE + "."
                                : "It repairs them as soon as it reaches a member that has a"
                                        + " copy. Start the members that are down.");
    }

    private void repairs() {
        cluster.recent(ClusterEvent.Kind.REPAIR, REPAIR_PERIOD)
                .filter(event -> event.getSummary().startsWith(name() + " "))
                .findFirst()
                .ifPresent(last -> found.add("recent-damage", name() + " has had damaged data")
                        .setEvidence(last.getSummary() + " " + duration(cluster.unixMillis() - last.getUnixMillis())
                                + " ago.")
                        .setAdvice("Check its disk, and replace it if this happens again.")
                        .addCommands("dmesg --level=err,warn"));
    }

    private static long meanFsyncMillis(MemberReport report) {
        var samples = report.getSamplesList();
        long count = samples.stream().mapToLong(MetricSample::getFsyncs).sum();
        double seconds =
                samples.stream().mapToDouble(MetricSample::getFsyncSeconds).sum();
        return count < MIN_FSYNCS ? 0 : Math.round(1000 * seconds / count);
    }

    private static boolean isStalled(MemberReport report) {
        return report.getResources().getPendingFsyncMillis() > STALLED_FSYNC_MILLIS;
    }

    private static boolean hasSlowDisk(MemberReport report) {
        return isStalled(report) || meanFsyncMillis(report) > SLOW_FSYNC_MILLIS;
    }

    private void fsyncs(MemberReport report) {
        if (!hasSlowDisk(report)) return;
        var finding = found.add("slow-disk", "The disk of " + name() + " is slow")
                .setCritical(isStalled(report))
                .setEvidence(
                        isStalled(report)
                                ? "A sync of its WAL has not returned for "
                                        + duration(report.getResources().getPendingFsyncMillis()) + "."
                                : "A sync of its WAL took " + duration(meanFsyncMillis(report))
                                        + " on average in the last minute.")
                .setAdvice("Stop whatever else uses the disk, or move the member to a faster one.")
                .addCommands("iostat -x 1 5");
        if (member.getMember().getID() != cluster.status().getLeader()) return;
        var endpoints = quoted(String.join(",", member.getMember().getClientURLsList()));
        cluster.voters().stream()
                .filter(other -> other.getProblem().isEmpty())
                .filter(other -> cluster.of(other).hasResponded()
                        && !hasSlowDisk(cluster.of(other).report()))
                .findFirst()
                .ifPresent(other -> finding.setAdvice(finding.getAdvice() + " Until then, let another member lead.")
                        .addCommands(
                                "actdctl --endpoints " + endpoints + " move-leader " + quoted(cluster.name(other))));
    }

    private static boolean isNearlyFull(long used, long limit) {
        return limit > 0 && used >= NEARLY_FULL * limit;
    }

    private void store(Resources resources) {
        if (!isNearlyFull(resources.getDbSize(), resources.getDbSizeQuota())) return;
        var finding = found.add("store-full", "The store of " + name() + " is nearly full")
                .setEvidence("It takes " + ByteSizes.text(resources.getDbSize()) + " of a quota of "
                        + ByteSizes.text(resources.getDbSizeQuota()) + ", and "
                        + ByteSizes.text(resources.getDbSizeInUse()) + " are in use.");
        if (resources.getDbSizeInUse() < resources.getDbSize() / 2) {
            finding.setAdvice("Release the unused space.");
        } else {
            cluster.withCompaction(finding.setAdvice("Raise --quota-backend-bytes, or delete keys and compact."
                    + " actdctl top shows what takes the space."));
        }
        finding.addCommands("actdctl defrag --cluster");
    }

    private void heap(Resources resources) {
        if (!isNearlyFull(resources.getStateBytes(), resources.getStateLimitBytes())) return;
        cluster.withCompaction(found.add("heap-full", "The heap of " + name() + " is nearly full")
                .setEvidence("Keys, revisions and leases take " + ByteSizes.text(resources.getStateBytes()) + " of the "
                        + ByteSizes.text(resources.getStateLimitBytes()) + " that they may use.")
                .setAdvice("Restart it with a larger heap, such as ACTD_JAVA_OPTS=-Xmx"
                        + 2 * (resources.getMaxHeapBytes() >> 20) + "m, or delete keys and compact."));
    }

    private void disk(Resources resources) {
        long reserve = resources.getDiskReserveBytes();
        if (!resources.hasDiskFreeBytes()
                || resources.getDiskFreeBytes() >= (reserve > 0 ? 2 * reserve : MIN_FREE_BYTES)) {
            return;
        }
        cluster.withCompaction(found.add("disk-full", "The disk of " + name() + " is nearly full")
                .setEvidence(ByteSizes.text(resources.getDiskFreeBytes()) + " are free"
                        + (reserve > 0 ? ", and it stops accepting writes at " + ByteSizes.text(reserve) + "." : "."))
                .setAdvice("Enlarge the volume or delete other files."));
    }

    /**
     * Reports a client that floods the member. A busy client is a problem only if the member cannot keep up with it.
     * During an alarm or without a leader, any writer fails.
     */
    private void clients(ClientActivityResponse activity) {
        if (activity.getClientsCount() == 0 || cluster.status().getLeader() == 0) return;
        var busiest = activity.getClients(0);
        long waiting = Math.round(busiest.getQueueSeconds() / activity.getSeconds());
        boolean rejected =
                busiest.getRejections() >= FLOOD_REJECTIONS && cluster.status().getAlarmsCount() == 0;
        if (busiest.getShare() < FLOOD_SHARE || (!rejected && waiting < FLOOD_WAITING_REQUESTS)) return;
        long rate = Math.round(busiest.getRequests() / activity.getSeconds());
        var finding = found.add(
                        "client-flood",
                        (cluster.namesClients() ? "The client " + busiest.getClient() : "A client") + " floods "
                                + name())
                .setEvidence("It causes " + Math.round(100 * busiest.getShare()) + "% of the work with " + rate
                        + " requests per second. In the last " + Math.round(activity.getSeconds()) + " s, "
                        + busiest.getRejections() + " were rejected, and on average " + waiting + " were waiting.")
                .addCommands("actdctl top --clients --once");
        if (busiest.getClient().startsWith("user:")) {
            finding.setAdvice("Stop the client, or limit one of its roles. Limits do not apply to root.")
                    .addCommands("actdctl quota set --role ROLE --max-request-rate RATE");
        } else {
            finding.setAdvice("Stop the client or slow it down. Rate limits need authentication.");
        }
    }
}
