package io.actd.extensions.timetravel;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the keys of {@code actd-pekko-persistence} by their names, under any prefix. A name has one character for
 * each byte.
 */
final class PekkoKeys {
    private static final Pattern FOLDER = Pattern.compile("(journal|snapshot|state)(-[a-z]{1,16})?/");
    private static final Pattern INDEX_FOLDER = Pattern.compile("(journal|state)-[a-z]{1,16}/");

    private PekkoKeys() {}

    /** Returns whether the key belongs to a journal, a snapshot store, or the index of durable states. */
    static boolean isJournal(String name) {
        int separator = name.indexOf('\0');
        if (separator < 0) return name.contains("journal-id/");
        return FOLDER.matcher(name).region(0, separator).find();
    }

    /**
     * Returns the persistence ID of a key after its last slash, or null if the key has none. Other programs also have a
     * folder {@code state/}, so the ID of a durable state must have the separator of Pekko's {@code PersistenceId}.
     */
    static @Nullable String entityOf(String name) {
        if (!isJournal(name) && !(name.contains("state/") && name.contains("|"))) return null;
        var parts = name.split("\0", 3);
        var id = parts.length > 1 && INDEX_FOLDER.matcher(parts[0]).find() ? parts[1] : parts[0];
        return id.substring(id.lastIndexOf('/') + 1);
    }
}
