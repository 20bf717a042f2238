package io.actd.simulation.mutation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One bug, as a unified diff preceded by header lines.
 *
 * @param name the file name, without {@code .patch}
 * @param reference an entry of the track record, or a section of the Raft paper
 * @param description describes the bug in one sentence
 * @param environment the kind of simulation that must find it
 * @param members the size of the simulated clusters
 * @param scenario the scenario to simulate; empty for a random mix of faults
 * @param rules the rules whose violation finds it; empty for any rule
 * @param hunks the changes of the patch
 */
record Mutant(
        String name,
        String reference,
        String description,
        Environment environment,
        int members,
        String scenario,
        List<String> rules,
        List<Hunk> hunks) {
    static final String SUFFIX = ".patch";

    /** A scenario's expectations also describe its situation, so they find only a mutant that names this rule. */
    private static final String EXPECTATION = "EXPECTED";

    Mutant {
        rules = List.copyOf(rules);
        hunks = List.copyOf(hunks);
    }

    /** The two simulations. */
    enum Environment {
        /** Whole members with their disks, network and clients. */
        CLUSTER,
        /** Only the Raft core, in the simulation of its own tests, which reaches many more and rarer interleavings. */
        RAFT_CORE
    }

    /** A replacement of lines in one file. The old lines may be anywhere in the file, but must occur exactly once. */
    record Hunk(String file, String before, String after) {}

    /** Reads all mutants in the directory, sorted by name. */
    static List<Mutant> all(Path directory) {
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(SUFFIX))
                    .sorted()
                    .map(Mutant::read)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Mutant read(Path patch) {
        var name = patch.getFileName().toString().replace(SUFFIX, "");
        return parse(name, source(patch).lines().toList());
    }

    static Mutant parse(String name, List<String> lines) {
        Map<String, String> header = new LinkedHashMap<>();
        int at = 0;
        while (at < lines.size() && !lines.get(at).startsWith("--- ")) {
            var word = lines.get(at++).split(": ", 2);
            if (word.length == 2) header.put(word[0], word[1].strip());
        }
        return new Mutant(
                name,
                header.getOrDefault("Reference", ""),
                header.getOrDefault("Description", ""),
                Environment.valueOf(header.getOrDefault("Environment", "CLUSTER")),
                Integer.parseInt(header.getOrDefault("Members", "3")),
                header.getOrDefault("Scenario", ""),
                header.containsKey("Rules") ? List.of(header.get("Rules").split("; ")) : List.of(),
                hunks(lines.subList(at, lines.size())));
    }

    private static List<Hunk> hunks(List<String> lines) {
        List<Hunk> hunks = new ArrayList<>();
        String file = "";
        var before = new StringBuilder();
        var after = new StringBuilder();
        for (var line : lines) {
            boolean header = line.startsWith("--- ") || line.startsWith("+++ ") || line.startsWith("@@");
            if (header) {
                if (!before.isEmpty()) hunks.add(new Hunk(file, before.toString(), after.toString()));
                before.setLength(0);
                after.setLength(0);
                if (line.startsWith("+++ b/")) file = line.substring("+++ b/".length());
            } else {
                char kind = line.isEmpty() ? ' ' : line.charAt(0);
                var text = (line.isEmpty() ? line : line.substring(1)) + "\n";
                if (kind != '+') before.append(text);
                if (kind != '-') after.append(text);
            }
        }
        if (!before.isEmpty()) hunks.add(new Hunk(file, before.toString(), after.toString()));
        return hunks;
    }

    /** Returns whether this failure shows the bug. */
    boolean isFoundBy(FailedCheck failure) {
        return failure.rule()
                .filter(rule -> rules.isEmpty() ? !rule.equals(EXPECTATION) : rules.contains(rule))
                .isPresent();
    }

    /**
     * Returns the patched content of each changed file, by path.
     *
     * @param root the project directory
     * @throws IllegalStateException if the sources have changed so that the patch no longer applies
     */
    Map<String, String> applyTo(Path root) {
        Map<String, String> files = new LinkedHashMap<>();
        for (var hunk : hunks) {
            var text = files.computeIfAbsent(hunk.file(), file -> source(root.resolve(file)));
            int at = text.indexOf(hunk.before());
            if (at < 0 || text.indexOf(hunk.before(), at + 1) >= 0) {
                throw new IllegalStateException("%s: these lines must occur exactly once in %s:%n%s"
                        .formatted(name, hunk.file(), hunk.before()));
            }
            files.put(hunk.file(), text.replace(hunk.before(), hunk.after()));
        }
        return files;
    }

    private static String source(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
