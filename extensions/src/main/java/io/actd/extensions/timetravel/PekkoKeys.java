package io.actd.extensions.timetravel;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the keys of {@code actd-pekko-persistence} by their names, under any prefix. A name has one character for
 * each byte.
 */
final class PekkoKeys {
    private static final Pattern OF_JOURNAL = Pattern.compile("highest|deleted|(event|tags)/[0-9a-f]{16}");
    private static final Pattern OF_SNAPSHOT = Pattern.compile("[0-9a-f]{16}");
    private static final Pattern FOLDER = Pattern.compile("(journal|snapshot|state)(-[a-z]{1,16})?/");
    private static final Pattern INDEX_FOLDER = Pattern.compile("(journal|state)-[a-z]{1,16}/");

    private PekkoKeys() {}

    /** Returns whether the key has the layout of a journal, a snapshot store, or the index of a tag. */
    static boolean isJournal(String name) {
        var parts = name.split("\0", 2);
        if (parts.length == 1) return false;
        var folder = parts[0];
        return (folder.contains("journal/") && OF_JOURNAL.matcher(parts[1]).matches())
                || (folder.contains("snapshot/")
                        && OF_SNAPSHOT.matcher(parts[1]).matches())
                || (folder.contains("snapshot-chunk/")
                        && OF_SNAPSHOT.matcher(parts[1]).lookingAt())
                || folder.contains("journal-tag/")
                || folder.contains("state-tag/");
    }

    /**
     * Returns the persistence ID of a key after its last slash, or null if the key has none. Other programs also have a
     * folder {@code state/}, so the ID of a durable state must have the separator of Pekko's {@code PersistenceId}.
     */
    static @Nullable String entityOf(String name) {
        var parts = name.split("\0", 3);
        boolean isEvents = parts.length == 1
                ? name.contains("journal-id/")
                : FOLDER.matcher(parts[0]).find();
        if (!isEvents && !(name.contains("state/") && name.contains("|"))) return null;
        var id = parts.length > 1 && INDEX_FOLDER.matcher(parts[0]).find() ? parts[1] : parts[0];
        return id.substring(id.lastIndexOf('/') + 1);
    }
}
