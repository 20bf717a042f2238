package io.actd.extensions.doctor;

import static io.actd.extensions.doctor.Findings.duration;
import static io.actd.extensions.doctor.Findings.quoted;

import io.actd.extensions.timeline.Observation;
import io.actd.protocol.extension.MemberStatus;

/** The checks that compare one member with the others. */
record PeerChecks(Diagnosis cluster, MemberStatus member, Findings found) {
    private static final long MAX_LAG_ENTRIES = 10_000;
    private static final long MAX_SKEW_MILLIS = 1000;

    /** The time that a member gets to connect after its start. */
    private static final long CONNECT_SECONDS = 10;

    void run() {
        if (!member.getReachable()) {
            unreachable();
            return;
        }
        connections();
        roundTrip();
        lag();
        clock();
    }

    private String name() {
        return cluster.name(member);
    }

    private void unreachable() {
        boolean started = !member.getMember().getName().isEmpty();
        var finding = found.add(
                        "unreachable-peer", name() + (started ? " is unreachable" : " was added, but has not started"))
                .setEvidence("It does not respond. Its peer URLs are "
                        + String.join(", ", member.getMember().getPeerURLsList()) + ".");
        var advice = "Start its process, or repair the network.";
        if (cluster.status().getLeader() == 0) {
            finding.setAdvice(advice);
        } else if (!cluster.status().hasManaged()) {
            finding.setAdvice(advice + " Only if it is gone for good, remove it.")
                    .addCommands("actdctl member remove " + quoted(name()));
        } else if (cluster.status().getManaged().getSettings().getPaused()) {
            finding.setAdvice(advice + " It is not replaced while managed membership is paused.")
                    .addCommands("actdctl cluster resume");
        } else if (member.getMember().getIsLearner()) {
            finding.setAdvice("It has no vote. If you have scaled the cluster down, nothing needs to be done:"
                            + " the leader removes it after the replica grace period."
                            + " Otherwise check its process and the network.")
                    .addCommands("actdctl cluster status");
        } else {
            finding.setAdvice("Unless you have scaled the cluster down, start its process, or repair the network."
                            + " The leader replaces it after its grace period, if there is a replica.")
                    .addCommands("actdctl cluster status");
        }
    }

    private void connections() {
        var report = cluster.of(member).report();
        var missing = cluster.status().getMembersList().stream()
                .filter(other -> report.getDisconnectedPeersList()
                        .contains(other.getMember().getID()))
                .filter(other -> cluster.of(other).report().getUptimeSeconds() >= CONNECT_SECONDS)
                .map(cluster::name)
                .toList();
        if (missing.isEmpty() || report.getUptimeSeconds() < CONNECT_SECONDS) return;
        found.add("unreachable-peer", name() + " does not hear from " + String.join(", ", missing))
                .setEvidence("They are running, and respond to " + cluster.observer() + ".")
                .setAdvice("Check the routes, firewalls and certificates between their peer URLs.")
                .addCommands("actdctl member list -w table");
    }

    private void roundTrip() {
        var seen = cluster.of(member);
        if (seen.hasResponded() ? !seen.isSlow(cluster.electionTimeout()) : seen.roundTripMillis() == 0) return;
        long millis = Math.max(seen.roundTripMillis(), cluster.electionTimeout().toMillis() / 10);
        found.add("slow-peer", name() + " responds slowly")
                .setEvidence("Repeated round trips from " + cluster.observer() + " took at least "
                        + duration(seen.roundTripMillis()) + ". The election timeout is "
                        + duration(cluster.electionTimeout().toMillis()) + ".")
                .setAdvice("Check the network and the CPU load of both. If distance is the"
                        + " cause, restart all members with longer timeouts.")
                .addCommands("actd FLAGS --heartbeat-interval=" + millis + " --election-timeout=" + 10 * millis);
    }

    private void lag() {
        long newest = cluster.status().getMembersList().stream()
                .mapToLong(MemberStatus::getAppliedIndex)
                .max()
                .orElse(0);
        long lag = newest - member.getAppliedIndex();
        if (member.getVersion().isEmpty() || lag <= MAX_LAG_ENTRIES) return;
        found.add("lagging-peer", name() + " lags behind")
                .setEvidence("It has yet to apply " + lag + " log entries.")
                .setAdvice("This is normal after a start. If the lag does not shrink,"
                        + " check its disk, network and CPU load.")
                .addCommands("actdctl endpoint status --cluster -w table");
    }

    /** Reports a clock that differs from the median of all members. The observer's own clock may be the wrong one. */
    private void clock() {
        if (!cluster.of(member).hasResponded()) return;
        var offsets = cluster.observations().values().stream()
                .filter(Observation::hasResponded)
                .mapToLong(Observation::clockOffsetMillis)
                .sorted()
                .toArray();
        long skew = cluster.of(member).clockOffsetMillis() - offsets[(offsets.length - 1) / 2];
        if (Math.abs(skew) <= MAX_SKEW_MILLIS) return;
        found.add("clock-skew", "The clock of " + name() + " differs from the others")
                .setEvidence("It is " + duration(Math.abs(skew)) + (skew > 0 ? " ahead of" : " behind")
                        + " the median of " + offsets.length + " members.")
                .setAdvice(
                        "Synchronize the hosts' clocks. Request IDs, JWTs and the times in the history depend on them.")
                .addCommands("timedatectl set-ntp true");
    }
}
