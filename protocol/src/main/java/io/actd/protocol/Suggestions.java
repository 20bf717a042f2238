package io.actd.protocol;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Suggests corrections for a mistyped command or flag. Picocli's own miss swapped letters in short words, e.g.
 * {@code gte}.
 */
public final class Suggestions {
    private static final int MAX_DISTANCE = 2;

    private Suggestions() {}

    /**
     * Returns the names that begin with the typed word, or are closest to it and at most two edits away. Dashes do not
     * count.
     */
    public static List<String> similar(String typed, Collection<String> names) {
        var word = withoutDashes(typed).toLowerCase(Locale.ROOT);
        if (word.length() < 2) return List.of();
        int closest = names.stream()
                .mapToInt(name -> distance(word, withoutDashes(name)))
                .reduce(MAX_DISTANCE, Math::min);
        return names.stream()
                .filter(name -> withoutDashes(name).startsWith(word) || distance(word, withoutDashes(name)) == closest)
                .distinct()
                .toList();
    }

    private static String withoutDashes(String name) {
        return name.replace("-", "");
    }

    /** Returns the Levenshtein distance. */
    private static int distance(String from, String to) {
        int[] row = IntStream.rangeClosed(0, to.length()).toArray();
        for (int i = 0; i < from.length(); i++) {
            int[] above = row.clone();
            row[0] = i + 1;
            for (int j = 0; j < to.length(); j++) {
                int replace = above[j] + (from.charAt(i) == to.charAt(j) ? 0 : 1);
                row[j + 1] = Math.min(replace, Math.min(row[j], above[j + 1]) + 1);
            }
        }
        return row[to.length()];
    }
}
