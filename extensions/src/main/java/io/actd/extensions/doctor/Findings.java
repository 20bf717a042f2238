package io.actd.extensions.doctor;

import io.actd.protocol.extension.Finding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Collects findings, and formats their parts. */
final class Findings {
    private final List<Finding.Builder> all = new ArrayList<>();

    /** Adds a warning, which the caller completes. */
    Finding.Builder add(String check, String summary) {
        return add(Finding.newBuilder().setCheck(check).setSummary(summary));
    }

    Finding.Builder add(Finding.Builder finding) {
        all.add(finding);
        return finding;
    }

    /**
     * Removes the commands of actdctl from all findings. Without a leader, each advised command of actdctl would fail,
     * or repeat what the findings say.
     */
    void removeCommandsThatNeedALeader() {
        for (var finding : all) {
            var others = finding.getCommandsList().stream()
                    .filter(command -> !command.startsWith("actdctl "))
                    .toList();
            finding.clearCommands().addAllCommands(others);
        }
    }

    /**
     * Returns the findings, the critical ones first. A mass delete is the first warning, because the advice of other
     * findings may make it final.
     */
    List<Finding> toList() {
        return all.stream()
                .map(Finding.Builder::build)
                .sorted(Comparator.comparing((Finding finding) -> !finding.getCritical())
                        .thenComparing(finding -> !finding.getCheck().equals("mass-delete"))
                        .thenComparing(Finding::getCheck)
                        .thenComparing(Finding::getSummary))
                .toList();
    }

    static String duration(long millis) {
        var time = Duration.ofMillis(millis);
        if (time.toDays() >= 2) return time.toDays() + " days";
        if (time.toHours() >= 2) return time.toHours() + " h";
        if (time.toMinutes() >= 2) return time.toMinutes() + " min";
        return time.toSeconds() >= 10 ? time.toSeconds() + " s" : millis + " ms";
    }

    /** Quotes a word for a POSIX shell, because operators paste the commands. */
    static String quoted(String word) {
        return word.matches("[\\w./:,@-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
