package io.actd.extensions.doctor;

import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyStatus;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import java.time.Duration;

/** The checks of a cluster that is the standby of another one. */
record StandbyChecks(StandbyStatus status, long unixMillis, Findings found) {
    private static final Duration MAX_LAG = Duration.ofSeconds(30);

    /** A forwarded write waits this long for the standby to catch up. */
    private static final Duration MAX_FORWARDING_LAG = Duration.ofSeconds(10);

    void run() {
        var state = status.getState();
        if (state.getUsersOutdated() && state.getPromotedRevision() == 0) {
            found.add("standby-users-outdated", "The standby cannot copy the users of its source, and serves no data")
                    .setCritical(true)
                    .setEvidence(evidence(lag()))
                    .setAdvice(advice());
            if (state.getPhase() == StandbyState.Phase.FOLLOWING) return;
        }
        switch (state.getPhase()) {
            case SEEDING, CLEARING ->
                found.add("standby-seeding", "The standby has no complete copy yet")
                        .setEvidence(evidence(state.getProgress()))
                        .setAdvice(
                                "It serves no data until the copy is complete. If the source was replaced meanwhile, seed it again.");
            case FOLLOWING -> checkFollowing();
            case STOPPED ->
                found.add("standby-stopped", "The standby has stopped following its source")
                        .setCritical(true)
                        .setEvidence(evidence(lag()))
                        .setAdvice(
                                "It keeps its data, which the source may have lost. Save a snapshot if you need that data, and then run \"actdctl standby reseed\".");
            case FENCING, ABORTING ->
                found.add("standby-takeover", "A takeover is not complete, so neither side may accept writes")
                        .setCritical(true)
                        .setEvidence(evidence(lag()))
                        .setAdvice(
                                "The standby ends it by itself, for which it needs a leader that reaches the source.");
            case PROMOTED ->
                found.add("standby-unfinished", "Leases that may be alive on the former source do not expire")
                        .setEvidence(
                                evidence("This cluster took over at revision " + state.getPromotedRevision() + "."))
                        .setAdvice("Move all clients here, stop the source for good, and then finish the takeover.")
                        .addCommands("actdctl standby finish");
            case NONE, FINISHED, UNRECOGNIZED -> {}
        }
    }

    private void checkFollowing() {
        if (status.getExposed()) {
            found.add("standby-exposed", "The standby serves no data, because its ports are open to anybody")
                    .setCritical(true)
                    .setEvidence(evidence("It has no authentication, and may require client certificates."))
                    .setAdvice(
                            "Require client certificates on the standby too, or enable authentication on the source.");
        } else if (status.getForwardsWrites()
                && (status.getSourceFailure() != SourceFailure.NONE
                        || status.getLagMillis() >= MAX_FORWARDING_LAG.toMillis())) {
            found.add("standby-cannot-forward", "Writes and linearizable reads on the standby fail")
                    .setCritical(true)
                    .setEvidence(evidence(lag()))
                    .setAdvice(advice());
        } else if (status.getLagMillis() >= MAX_LAG.toMillis()
                || !status.getState().getProblem().isEmpty()) {
            found.add("standby-behind", "The standby is behind its source")
                    .setEvidence(evidence(lag()))
                    .setAdvice(advice());
        }
    }

    private String advice() {
        return switch (status.getSourceFailure()) {
            case REJECTED ->
                "The source works, but rejects the standby. Renew the files of --standby-cert and --standby-key, or write the current password to --standby-password-file, on each member. If the source has just enabled authentication, restart the members with --standby-user and that file.";
            case UNREACHABLE ->
                "Check that the source runs, and the network to it. If it is lost for good, run \"actdctl standby promote --force\".";
            case NONE, UNKNOWN, UNRECOGNIZED ->
                "It catches up by itself once the cause is gone, unless the source compacts the missing revisions first.";
        };
    }

    private String lag() {
        long verified = status.getState().getVerifiedUnixMillis();
        var revisions = status.getSourceError().isEmpty() ? status.getLagRevisions() : "an unknown number of";
        return "The lag is " + revisions + " revisions and " + Findings.duration(status.getLagMillis())
                + ". The hashes "
                + (verified == 0
                        ? "have not agreed yet."
                        : "last agreed " + Findings.duration(unixMillis - verified) + " ago.");
    }

    private String evidence(String details) {
        var state = status.getState();
        var problem = state.getProblem().isEmpty() ? status.getSourceError() : state.getProblem();
        return ("The source is " + state.getSource() + ". " + details).strip()
                + (problem.isEmpty() ? "" : " Problem: " + problem);
    }
}
