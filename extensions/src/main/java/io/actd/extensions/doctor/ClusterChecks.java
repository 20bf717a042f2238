package io.actd.extensions.doctor;

import static io.actd.extensions.doctor.Findings.duration;
import static io.actd.extensions.doctor.Findings.quoted;

import com.google.protobuf.ByteString;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.extensions.timetravel.MassDelete;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.Finding;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.MemberReport;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The checks of the cluster as a whole. */
record ClusterChecks(Diagnosis cluster, Findings found) {
    private static final int MAX_NAMES = 5;
    private static final int FREQUENT_ELECTIONS = 3;
    private static final Duration ELECTION_PERIOD = Duration.ofMinutes(15);
    private static final long MANY_OLD_RECORDS = 100_000;
    private static final Duration COMPACTION_PERIOD = Duration.ofHours(1);
    private static final Duration MAX_BACKUP_AGE = Duration.ofMinutes(15);

    private static final Map<TransferReason, String> SLOW_LEADER_ADVICE = Map.of(
            TransferReason.SLOW_CPU, "Raise the CPU limit of the former leader, or reduce the load of its host.",
            TransferReason.SLOW_WAL, "Check the disk of the former leader's WAL, and stop whatever else uses it.",
            TransferReason.SLOW_STORE,
                    "Check the disk of the former leader's data directory, and stop whatever else uses it.",
            TransferReason.SLOW_LINKS,
                    "Check the network of the former leader. If it is in a distant region, nothing needs to be done.");

    void run() {
        quorum();
        voters();
        secondCluster();
        alarms();
        elections();
        slowLeader();
        cluster.massDeletes().forEach(this::massDelete);
        compaction();
        backup();
    }

    private void quorum() {
        var voters = cluster.voters();
        // An added voter counts once it has started.
        long started = voters.stream()
                .filter(each -> !each.getMember().getName().isEmpty())
                .count();
        long quorum = started / 2 + 1;
        long reachable = voters.stream().filter(MemberStatus::getReachable).count();
        // A leader that loses its quorum steps down, so a member that hears one only lacks connections of its own.
        if (cluster.status().getLeader() != 0) return;
        var evidence = cluster.observer() + " knows no leader. " + reachable + " of " + voters.size()
                + " voters are reachable, and a leader needs " + quorum + ".";
        if (reachable < quorum) {
            var survivors = new Survivors(cluster.status());
            found.add("no-quorum", "There is no quorum")
                    .setCritical(true)
                    .setEvidence(evidence + " " + survivors.describe())
                    .setAdvice("Start or reconnect the missing voters. If they are running, ask"
                            + " them too: they may have a quorum without "
                            + cluster.observer()
                            + ". Only if their data is lost for good, restore a"
                            + " backup, or stop all members and start "
                            + survivors.mostApplied().map(cluster::name).orElse("one")
                            + " once with --force-new-cluster.");
        } else {
            found.add("no-leader", "There is no leader")
                    .setCritical(true)
                    .setEvidence(evidence)
                    .setAdvice("If this lasts longer than an election, check the voters' disks"
                            + " and the connections between their peer URLs.");
        }
    }

    /**
     * Reports a managed cluster that has fewer voters than it wants. With manual membership, nothing says how many
     * voters are wanted.
     */
    private void voters() {
        var settings = cluster.status().getManaged().getSettings();
        long voters = cluster.voters().size();
        long missing = settings.getVoters() - voters;
        if (missing <= 0) return;
        long replicas = cluster.status().getMembersList().stream()
                .filter(each -> each.getMember().getIsLearner()
                        && each.getReachable()
                        && each.getProblem().isEmpty())
                .count();
        var finding = found.add(
                        "too-few-voters",
                        "The cluster has " + voters + " of " + settings.getVoters() + " wanted voters")
                .setEvidence("It has " + count(replicas, "healthy replica") + " that could get a vote"
                        + (settings.getPaused() ? ", and managed membership is paused." : "."))
                .setAdvice((replicas < missing
                                ? "Start " + count(missing - replicas, "more member") + " with the usual flags. "
                                : "")
                        + "The leader promotes replicas once they have caught up"
                        + (settings.getPaused() ? ", but not while it is paused." : "."));
        if (settings.getPaused()) finding.addCommands("actdctl cluster resume");
    }

    private void secondCluster() {
        var addresses = cluster.reports()
                .flatMap(report -> report.getOtherIncarnationsList().stream())
                .distinct()
                .sorted()
                .limit(MAX_NAMES)
                .toList();
        if (addresses.isEmpty()) return;
        found.add(Diagnosis.secondCluster(
                "Members of another cluster, or of another incarnation of this one, were just seen at the peer URLs "
                        + String.join(", ", addresses) + "."));
    }

    private void massDelete(MassDelete delete) {
        var prefix = delete.prefix() == null ? null : printableStart(delete.prefix());
        found.add(
                        "mass-delete",
                        delete.keys() + " keys were deleted"
                                + (prefix == null || prefix.isEmpty() ? "" : " under " + prefix))
                .setEvidence(evidence(delete))
                .setAdvice(advice(delete, prefix))
                .addCommands(command(delete, prefix));
    }

    private String evidence(MassDelete delete) {
        var revisions = delete.lastRevision() == delete.afterRevision() + 1
                ? "in revision " + delete.lastRevision()
                : "in the revisions " + (delete.afterRevision() + 1) + " to " + delete.lastRevision();
        var age = duration(Math.max(0, cluster.unixMillis() - delete.unixMillis()));
        return "They were deleted " + revisions + (delete.unixMillis() == 0 ? "" : ", " + age + " ago")
                + ". The store now has " + count(cluster.status().getKeys(), "key") + ".";
    }

    private static String advice(MassDelete delete, @Nullable String prefix) {
        var remedy = delete.journal()
                ? "Some belong to a Pekko journal, whose offsets an undo cannot restore. If this was a"
                        + " mistake, stop the application, and restore a backup of the cluster to revision "
                        + delete.afterRevision()
                        + ". Without a backup, see --allow-protected of actdctl undo before the next compaction."
                : "If this was a mistake, undo it before the next compaction, which may be an automatic"
                        + " one. The command changes no key that exists. It also brings back older keys that were"
                        + " deleted later, so read its preview before you confirm.";
        return remedy + " If the delete was intended, this warning ends with the next compaction."
                + (prefix == null ? " Only a user who may read the prefix sees it here." : "");
    }

    private static String command(MassDelete delete, @Nullable String prefix) {
        var flags = (delete.journal() ? "--by-revision --from " : "--to ") + delete.afterRevision() + " --deletes-only";
        var argument = prefix == null ? "PREFIX" : quoted(prefix);
        return (delete.journal() ? "actdctl changes " : "actdctl undo ")
                + (prefix != null && prefix.startsWith("-") ? flags + " -- " + argument : argument + " " + flags);
    }

    private static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    /** Cuts a prefix before the first byte that an operator could not paste. */
    private static String printableStart(ByteString prefix) {
        return prefix.toStringUtf8().split("[\\p{C}\\uFFFD]", 2)[0];
    }

    private void alarms() {
        alarm(AlarmType.NOSPACE, "Alarm NOSPACE blocks the writes that need space")
                .ifPresent(finding -> cluster.withCompaction(
                                finding.setAdvice("Free space in the store, in the heap or on the disk."))
                        .addCommands("actdctl defrag --cluster")
                        .addCommands("actdctl alarm disarm"));
        alarm(AlarmType.CORRUPT, "Alarm CORRUPT blocks all writes").ifPresent(finding -> {
            var members = cluster.status().getMembersList().stream()
                    .map(each -> each.getMember().getID())
                    .toList();
            if (cluster.status().getAlarmsList().stream()
                    .anyMatch(
                            alarm -> alarm.getAlarm() == AlarmType.CORRUPT && !members.contains(alarm.getMemberID()))) {
                finding.setAdvice("The alarm names no member, so it may be the fence of a standby that has taken over."
                                + " Disarm it only if none has, and if the hashes of the members are equal.")
                        .addCommands("actdctl endpoint hashkv --cluster");
            } else if (members.size() == 1) {
                finding.setAdvice(
                                "If the member has logged damaged data, restore a backup. Otherwise disarm the alarm.")
                        .addCommands("actdctl alarm disarm");
            } else {
                finding.setAdvice("Compare the hashes, and replace any member that differs."
                                + " Disarm the alarm once they are equal.")
                        .addCommands("actdctl endpoint hashkv --cluster");
            }
        });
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
                .setEvidence("Alarm " + type + " is active for " + String.join(", ", names)
                        + ". If the cluster was restored or imported, it may have inherited the alarm with its data."));
    }

    /**
     * Reports frequent elections that have followed the failure of a leader. A leader that loses its quorum tells a
     * follower to campaign, so that follower records no failure. Its election therefore also counts if a leader was
     * lost in the term before. The ID of both kinds of event is the term.
     */
    private void elections() {
        var afterLoss = cluster.recent(ClusterEvent.Kind.LEADER_LOSS, ELECTION_PERIOD)
                .map(loss -> Long.toString(Long.parseLong(loss.getId()) + 1))
                .toList();
        long count = cluster.recent(ClusterEvent.Kind.ELECTION, ELECTION_PERIOD)
                .filter(election -> election.getFailure() || afterLoss.contains(election.getId()))
                .filter(election -> slowLeaderAdvice(election).isEmpty()) // a longer timeout would not help
                .count();
        if (count < FREQUENT_ELECTIONS) return;
        found.add("frequent-elections", "The leader changes often")
                .setEvidence(count + " elections in the last " + duration(ELECTION_PERIOD.toMillis())
                        + " followed the failure of a leader.")
                .setAdvice("Look for crashes, slow disks, packet loss and a lack of CPU. If pauses are"
                        + " unavoidable, restart all members with a longer timeout.")
                .addCommands("actd FLAGS --election-timeout="
                        + Math.min(50_000, 2 * cluster.electionTimeout().toMillis()));
    }

    private void slowLeader() {
        cluster.recent(ClusterEvent.Kind.ELECTION, ELECTION_PERIOD)
                .filter(election -> slowLeaderAdvice(election).isPresent())
                .findFirst()
                .ifPresent(last -> found.add("slow-leader", "A slow leader has handed over")
                        .setEvidence(last.getCause() + ". That was "
                                + duration(cluster.unixMillis() - last.getUnixMillis()) + " ago.")
                        .setAdvice(slowLeaderAdvice(last).orElseThrow()));
    }

    /** Returns the advice for an election that followed the handover of a slow leader; empty for any other. */
    private static Optional<String> slowLeaderAdvice(ClusterEvent election) {
        return SLOW_LEADER_ADVICE.entrySet().stream()
                .filter(advice -> advice.getKey().name().equals(election.getTransferReason()))
                .map(Map.Entry::getValue)
                .findAny();
    }

    /**
     * Reports a large history that nothing compacts. Nothing is urgent here, so no compaction is advised that would end
     * the chance to undo a recent mistake.
     */
    private void compaction() {
        if (cluster.massDeletes().stream()
                .anyMatch(delete -> cluster.unixMillis() - delete.unixMillis() < COMPACTION_PERIOD.toMillis())) {
            return;
        }
        if (cluster.recent(ClusterEvent.Kind.COMPACTION, COMPACTION_PERIOD)
                .findAny()
                .isPresent()) {
            return;
        }
        // Only the leader compacts automatically.
        var leader = cluster.of(cluster.status().getLeader()).report();
        var store = leader.getResources();
        boolean never = store.getCompactedRevision() <= 0;
        if (store.getAutoCompaction() || (!never && leader.getUptimeSeconds() < COMPACTION_PERIOD.toSeconds())) return;
        boolean halfFull = store.getDbSizeQuota() > 0 && store.getDbSize() > store.getDbSizeQuota() / 2;
        if (store.getOldRecords() <= cluster.status().getKeys()
                || (store.getOldRecords() < MANY_OLD_RECORDS && !halfFull)) {
            return;
        }
        found.add("no-compaction", "The history is not compacted")
                .setEvidence("The store of " + ByteSizes.text(store.getDbSize()) + " keeps " + store.getOldRecords()
                        + " old versions of keys, and "
                        + (never ? "was never compacted." : "was not compacted in the last hour."))
                .setAdvice("Restart the members with automatic compaction. Only changes"
                        + " within its retention can be undone from then on.")
                .addCommands("actd FLAGS --auto-compaction-retention=1h");
    }

    /**
     * Reports a continuous backup that is out of date. A backup may call any member, so the most recent report of all
     * members counts.
     */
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
