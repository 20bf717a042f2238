package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.CommandException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.IsoFields;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * What a backup retains: all recent changes, plus daily and weekly snapshots.
 *
 * @param hours the period within which every revision can be restored
 * @param days the number of days whose last snapshot is kept
 * @param weeks the number of weeks whose last snapshot is kept
 */
public record RetentionPolicy(int hours, int days, int weeks) {
    private static final Pattern RULE = Pattern.compile("([0-9]{1,6})([hdw])");

    /**
     * Parses a policy such as {@code 24h,7d,4w}.
     *
     * @throws CommandException if it is malformed
     */
    public static RetentionPolicy parse(String text) {
        int[] counts = new int[3];
        for (var part : text.split(",")) {
            var rule = RULE.matcher(part.strip());
            if (!rule.matches()) throw CommandException.badArguments("--keep " + text + ": use e.g. 24h,7d,4w");
            counts["hdw".indexOf(rule.group(2))] = Integer.parseInt(rule.group(1));
        }
        return new RetentionPolicy(counts[0], counts[1], counts[2]);
    }

    /**
     * The files that may be deleted, in an order that leaves a valid backup after each deletion. The last snapshot and
     * the changes since then are always kept.
     */
    public List<Path> expiredFiles(List<BackupSeries> all, Instant now) {
        var from = now.minus(Duration.ofHours(hours));
        var needed = new HashSet<Path>();
        for (int i = 0; i < all.size(); i++) {
            boolean isLast = i == all.size() - 1;
            // A series ended before the next series began.
            if (isLast || all.get(i + 1).startTime().isAfter(from)) keepSince(all.get(i), from, needed);
        }
        var snapshots =
                all.stream().flatMap(series -> series.snapshots().stream()).toList();
        if (!snapshots.isEmpty()) needed.add(snapshots.getLast().path());
        keepLastOfEach(snapshots, days, day -> day, needed);
        keepLastOfEach(
                snapshots,
                weeks,
                day -> List.of(day.get(IsoFields.WEEK_BASED_YEAR), day.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR)),
                needed);
        var expired = new ArrayList<Path>();
        for (var series : all) {
            // The remaining changes must reach back to the last snapshot, so if all expire, the newest goes first.
            boolean keepsSome = series.changes().stream().anyMatch(file -> needed.contains(file.path()));
            var changes = keepsSome ? series.changes() : series.changes().reversed();
            changes.forEach(file -> expired.add(file.path()));
            series.snapshots().forEach(file -> expired.add(file.path()));
        }
        expired.removeAll(needed);
        return expired;
    }

    /** Keeps the last snapshot before that time, all later ones, and all changes since that snapshot. */
    private static void keepSince(BackupSeries series, Instant from, Set<Path> needed) {
        var snapshots = series.snapshots();
        int first = 0;
        while (first + 1 < snapshots.size() && !snapshots.get(first + 1).time().isAfter(from)) first++;
        snapshots.stream().skip(first).forEach(snapshot -> needed.add(snapshot.path()));
        var changes = snapshots.isEmpty() ? series.changes() : series.filesAfter(snapshots.get(first));
        changes.forEach(file -> needed.add(file.path()));
    }

    private static void keepLastOfEach(
            List<SavedSnapshot> snapshots, int count, Function<LocalDate, Object> period, Set<Path> needed) {
        var seen = new HashSet<>();
        for (var snapshot : snapshots.reversed()) {
            var day = snapshot.time().atZone(ZoneOffset.UTC).toLocalDate();
            if (seen.size() < count && seen.add(period.apply(day))) needed.add(snapshot.path());
        }
    }
}
