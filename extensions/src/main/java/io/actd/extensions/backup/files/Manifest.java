package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.CommandRunner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The files that an encrypted backup must have. A gap in the log shows most losses, but neither that of a snapshot nor
 * that of the last change file. The writer adds a file after it has stored it, and removes it before it deletes it.
 *
 * <p>A series has thousands of change files, so they share one line. Immutable.
 */
final class Manifest {
    static final String NAME = "manifest";
    static final int MAX_BYTES = 16 << 20;
    private static final Manifest EMPTY = new Manifest(new TreeMap<>());

    private static final String FIRST_LINE = "actd backup manifest 1";
    private static final String LAST_LINE = "end";
    private static final String STEM = "([0-9]{8}T[0-9]{6}Z-r[0-9]+)";
    private static final Pattern LINE =
            Pattern.compile("([0-9]{8}T[0-9]{6}Z) (snapshot|changes) " + STEM + " " + STEM + " ([0-9]{1,9})");

    /** By time, and then by revision. */
    private static final Comparator<String> STEMS = Comparator.comparing((String stem) -> stem.split("-", 2)[0])
            .thenComparing(String::length)
            .thenComparing(Comparator.naturalOrder());

    /** One snapshot, or the change files of a series, by the stems of the first and the last. */
    private record Run(String series, String kind, String first, String last, int count) {
        static Run of(Path file) {
            var stem = EncryptedNames.stem(file);
            var series = file.getName(file.getNameCount() - 2).toString();
            return new Run(series, BackupDirectory.isSnapshot(file) ? "snapshot" : "changes", stem, stem, 1);
        }

        boolean isSnapshot() {
            return kind.equals("snapshot");
        }

        String key() {
            return series + " " + kind + (isSnapshot() ? " " + first : "");
        }

        Run followedBy(Run file) {
            return STEMS.compare(file.last, last) > 0 ? new Run(series, kind, first, file.last, count + 1) : this;
        }

        /** Whether this is a snapshot of a later series than the run, or a later snapshot of the same series. */
        boolean supersedes(Run run) {
            if (!isSnapshot()) return false;
            if (!series.equals(run.series)) return series.compareTo(run.series) > 0;
            return run.isSnapshot() && STEMS.compare(last, run.last) > 0;
        }

        /** Returns the stems of those files that belong to this run, in order. */
        List<String> among(Map<String, List<Run>> files) {
            return files.getOrDefault(key(), List.of()).stream()
                    .map(Run::first)
                    .filter(stem -> STEMS.compare(stem, first) >= 0 && STEMS.compare(stem, last) <= 0)
                    .distinct()
                    .sorted(STEMS)
                    .toList();
        }

        String line() {
            return series + " " + kind + " " + first + " " + last + " " + count;
        }
    }

    private final SortedMap<String, Run> runs;

    private Manifest(SortedMap<String, Run> runs) {
        this.runs = runs;
    }

    /**
     * Parses a manifest. No bytes stand for a missing one, which lists no file.
     *
     * @throws IOException if it is malformed
     */
    static Manifest parse(byte[] bytes, Backup backup) throws IOException {
        if (bytes.length == 0) return EMPTY;
        var lines = new String(bytes, StandardCharsets.US_ASCII).lines().toList();
        if (!lines.getFirst().equals(FIRST_LINE) || !lines.getLast().equals(LAST_LINE)) throw corrupt(backup);
        var runs = new TreeMap<String, Run>();
        for (var line : lines.subList(1, lines.size() - 1)) {
            var words = LINE.matcher(line);
            if (!words.matches()) throw corrupt(backup);
            var run = new Run(
                    words.group(1), words.group(2), words.group(3), words.group(4), Integer.parseInt(words.group(5)));
            runs.put(run.key(), run);
        }
        return new Manifest(runs);
    }

    private static IOException corrupt(Backup backup) {
        return new IOException(backup + "/" + NAME + " is corrupt, or has a newer format. If you delete it,"
                + " \"backup run\" writes a new one for the files that exist");
    }

    byte[] bytes() {
        var lines = runs.values().stream().map(run -> run.line() + "\n").collect(Collectors.joining());
        return (FIRST_LINE + "\n" + lines + LAST_LINE + "\n").getBytes(StandardCharsets.US_ASCII);
    }

    /** Adds those of the files that are new. The change files of a series must be in order. */
    Manifest with(List<Path> files) {
        var next = new TreeMap<>(runs);
        files.stream().map(Run::of).forEach(file -> next.merge(file.key(), file, Run::followedBy));
        return new Manifest(next);
    }

    /**
     * Removes files that are about to be deleted.
     *
     * @param all the files that exist, including the expired ones
     */
    Manifest without(Collection<Path> expired, List<Path> all) {
        var expiredByKey = byKey(expired);
        var allByKey = byKey(all);
        var next = new TreeMap<>(runs);
        for (var run : runs.values()) {
            var deleted = new HashSet<>(run.among(expiredByKey));
            if (deleted.isEmpty()) continue;
            var left = run.among(allByKey).stream()
                    .filter(stem -> !deleted.contains(stem))
                    .toList();
            if (left.isEmpty()) {
                next.remove(run.key());
            } else {
                int count = Math.max(1, run.count - deleted.size());
                next.put(run.key(), new Run(run.series, run.kind, left.getFirst(), run.last, count));
            }
        }
        return new Manifest(next);
    }

    /** Returns what the files that exist lack, according to the bytes of a manifest. */
    static List<Backup.Loss> losses(byte[] manifest, List<Path> all, Backup backup) {
        if (manifest.length == 0 && all.stream().anyMatch(EncryptedNames::isEncrypted)) {
            return List.of(new Backup.Loss(backup + "/" + NAME + " is missing", true));
        }
        try {
            return parse(manifest, backup).losses(all);
        } catch (IOException e) {
            return List.of(new Backup.Loss(CommandRunner.reason(e), true));
        }
    }

    private List<Backup.Loss> losses(List<Path> all) {
        var allByKey = byKey(all);
        var losses = new ArrayList<Backup.Loss>();
        for (var run : runs.values()) {
            var found = run.among(allByKey);
            boolean lacksLast = !found.contains(run.last);
            if (lacksLast) {
                var what = run.isSnapshot() ? "the snapshot " : "the last change file ";
                losses.add(new Backup.Loss(what + run.series + "/" + run.last + " is missing", endsBackup(run)));
            }
            int others = run.count - found.size() - (lacksLast ? 1 : 0);
            if (others > 0) {
                var text = others + " of the change files from " + run.series + "/" + run.first + " to " + run.last;
                losses.add(new Backup.Loss(text + (others == 1 ? " is missing" : " are missing"), false));
            }
        }
        return losses;
    }

    /** Whether a restore of the latest state needs the last file of this run. */
    private boolean endsBackup(Run run) {
        return runs.values().stream().noneMatch(other -> other.supersedes(run));
    }

    private static Map<String, List<Run>> byKey(Collection<Path> files) {
        return files.stream().map(Run::of).collect(Collectors.groupingBy(Run::key));
    }
}
