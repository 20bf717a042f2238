package io.actd.protocol.diagnosis;

import static io.actd.protocol.diagnosis.Findings.duration;

import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.Finding;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.MemberReport;
import java.time.Duration;
import java.util.Optional;

/** The checks of the cluster as a whole. */
record ClusterChecks(Diagnosis cluster, Findings found) {
    private static final int MAX_NAMES = 5;
    private static final int FREQUENT_ELECTIONS = 3;
    private static final Duration ELECTION_PERIOD = Duration.ofMinutes(15);
    private static final long MANY_OLD_RECORDS = 100_000;
    private static final Duration COMPACTION_PERIOD = Duration.ofHours(1);
    private static final Duration MAX_BACKUP_AGE = Duration.ofMinutes(15);

    void run() {
        quorum();
        alarms();
        elections();
        compaction();
        backup();
    }

    private void quorum() {
        var voters = cluster.status().getMembersList().stream()
                .filter(each -> !each.getMember().getIsLearner())
                .toList();
        // An added voter counts once it has started.
        long quorum = voters.stream()
                                .filter(each -> !each.getMember().getName().isEmpty())
                                .count()
                        / 2
                + 1;
        long reachable = voters.stream().filter(MemberStatus::getReachable).count();
        // A leader that loses its quorum steps down, so a member that hears one only lacks connections of its own.
        if (cluster.status().getLeader() != 0) return;
        var evidence = cluster.observer() + " knows no leader. " + reachable + " of " + voters.size()
                + " voters are reachable, and a leader needs " + quorum + ".";
        if (reachable < quorum) {
            found.add("no-quorum", "There is no quorum")
                    .setCritical(true)
                    .setEvidence(evidence)
                    .setAdvice(
                            "Start or reconnect the missing voters. Only if their data is lost for good, restore a backup, or restart one member with --force-new-cluster.")
                    .addCommands("actdctl member list -w table");
        } else {
            found.add("no-leader", "There is no leader")
                    .setCritical(true)
                    .setEvidence(evidence)
                    .setAdvice(
                            "If this lasts longer than an election, check the voters' disks and the connections between their peer URLs.")
                    .addCommands("actdctl member list -w table");
        }
    }

    private void alarms() {
        alarm(AlarmType.NOSPACE, "Writes that need space are rejected").ifPresent(finding -> finding.setAdvice(
                        "Free space in the store, in the heap or on the disk. The compaction discards all history.")
                .addCommands(cluster.compactCommand())
                .addCommands("actdctl defrag --cluster")
                .addCommands("actdctl alarm disarm"));
        alarm(AlarmType.CORRUPT, "The members' data differs").ifPresent(finding -> finding.setAdvice(
                        "Compare the hashes, and replace the member that differs. Disarm the alarm only afterwards.")
                .addCommands("actdctl endpoint hashkv --cluster"));
    }

    private Optional<Finding.Builder> alarm(AlarmType type, String summary) {
        var names = cluster.status().getAlarmsList().stream()
                .filter(alarm -> alarm.getAlarm() == type)
                .limit(MAX_NAMES)
                .map(alarm -> cluster.name(alarm.getMemberID()))
                .toList();
        if (names.isEmpty()) return Optional.empty();
        return Optional.of(found.add("alarm", summary)
                .setCritical(true)
                .setEvidence("Alarm " + type + " is active for " + String.join(", ", names) + "."));
    }

    /** The IDs are terms. A leader that steps down hands over, so its successor sees no failure. */
    private void elections() {
        var afterLoss = cluster.recent(ClusterEvent.Kind.LEADER_LOSS, ELECTION_PERIOD)
                .map(loss -> Long.toString(Long.parseLong(loss.getId()) + 1))
                .toList();
        long count = cluster.recent(ClusterEvent.Kind.ELECTION, ELECTION_PERIOD)
                .filter(election -> election.getFailure() || afterLoss.contains(election.getId()))
                .count();
        if (count < FREQUENT_ELECTIONS) return;
        found.add("frequent-elections", "The leader changes often")
                .setEvidence(count + " elections in the last " + duration(ELECTION_PERIOD.toMillis())
                        + " followed the failure of a leader.")
                .setAdvice(
                        "Look for crashes, slow disks, packet loss and a lack of CPU. If pauses are unavoidable, restart all members with a longer timeout.")
                .addCommands("actd FLAGS --election-timeout="
                        + Math.min(50_000, 2 * cluster.electionTimeout().toMillis()));
    }

    private void compaction() {
        if (cluster.recent(ClusterEvent.Kind.COMPACTION, COMPACTION_PERIOD)
                .findAny()
                .isPresent()) return;
        // Only the leader compacts automatically.
        var leader = cluster.observations()
                .getOrDefault(cluster.status().getLeader(), Observation.NONE)
                .report();
        var store = leader.getResources();
        boolean never = store.getCompactedRevision() <= 0;
        if (store.getAutoCompaction() || (!never && leader.getUptimeSeconds() < COMPACTION_PERIOD.toSeconds())) return;
        boolean halfFull = store.getDbSizeQuota() > 0 && store.getDbSize() > store.getDbSizeQuota() / 2;
        if (store.getOldRecords() <= cluster.status().getKeys()
                || (store.getOldRecords() < MANY_OLD_RECORDS && !halfFull)) return;
        found.add("no-compaction", "The history is not compacted")
                .setEvidence("The store of " + ByteSizes.text(store.getDbSize()) + " keeps " + store.getOldRecords()
                        + " old versions of keys, and "
                        + (never ? "was never compacted." : "was not compacted in the last hour."))
                .setAdvice("Restart the members with automatic compaction, or discard all history now.")
                .addCommands("actd FLAGS --auto-compaction-retention=1h")
                .addCommands(cluster.compactCommand());
    }

    /** A backup moves between members, so the most recent report counts. */
    private void backup() {
        var saved = cluster.reports()
                .filter(report -> report.getSamplesCount() > 0)
                .map(report -> report.getSamples(report.getSamplesCount() - 1))
                .filter(MetricSample::hasBackupAgeSeconds)
                .mapToLong(MetricSample::getBackupAgeSeconds)
                .min();
        long seconds = saved.orElse(cluster.reports()
                .mapToLong(MemberReport::getBackupKnownSeconds)
                .max()
                .orElse(0));
        if (seconds <= MAX_BACKUP_AGE.toSeconds()) return;
        found.add("stale-backup", "The backup is out of date")
                .setEvidence(
                        "The continuous backup has reported nothing as saved for " + duration(seconds * 1000) + ".")
                .setAdvice("Its log says whether it can write to its destination. If it has stopped, start it again.")
                .addCommands("actdctl backup run DESTINATION");
    }
}
