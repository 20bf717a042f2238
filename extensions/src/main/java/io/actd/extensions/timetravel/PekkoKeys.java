package io.actd.extensions.timetravel;

import io.actd.protocol.PluginKeys;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the keys of {@code actd-pekko-persistence} by their names, under any prefix. A name has one character for
 * each byte.
 */
final class PekkoKeys {
    /** The names of all folders of a plugin begin with its stem. */
    static final String JOURNAL_STEM = stem(PluginKeys.JOURNAL);

    static final String SNAPSHOT_STEM = stem(PluginKeys.SNAPSHOT);
    static final String STATE_STEM = stem(PluginKeys.STATE);

    private static final Pattern OF_JOURNAL = Pattern.compile(PluginKeys.JOURNAL_ENTRY_PATTERN);
    private static final Pattern OF_SNAPSHOT = Pattern.compile(PluginKeys.NUMBER_PATTERN);
    private static final Pattern FOLDER =
            Pattern.compile("(" + JOURNAL_STEM + "|" + SNAPSHOT_STEM + "|" + STATE_STEM + ")(-[a-z]{1,16})?/");
    private static final Pattern INDEX_FOLDER =
            Pattern.compile("(" + JOURNAL_STEM + "|" + STATE_STEM + ")-[a-z]{1,16}/");

    private PekkoKeys() {}

    private static String stem(String folder) {
        return folder.substring(0, folder.length() - 1);
    }

    /** Returns whether the key has the layout of a journal, a snapshot store, or the index of a tag. */
    static boolean isJournal(String name) {
        var parts = name.split(PluginKeys.SEPARATOR, 2);
        if (parts.length == 1) return false;
        var folder = parts[0];
        return (folder.contains(PluginKeys.JOURNAL)
                        && OF_JOURNAL.matcher(parts[1]).matches())
                || (folder.contains(PluginKeys.SNAPSHOT)
                        && OF_SNAPSHOT.matcher(parts[1]).matches())
                || (folder.contains(PluginKeys.SNAPSHOT_CHUNK)
                        && OF_SNAPSHOT.matcher(parts[1]).lookingAt())
                || folder.contains(PluginKeys.JOURNAL_TAG)
                || folder.contains(PluginKeys.STATE_TAG);
    }

    /**
     * Returns the persistence ID of a key after its last slash, or null if the key has none. Other programs also have a
     * folder {@code state/}, so the ID of a durable state must have the separator of Pekko's {@code PersistenceId}.
     */
    static @Nullable String entityOf(String name) {
        var parts = name.split(PluginKeys.SEPARATOR, 3);
        boolean isEvents = parts.length == 1
                ? name.contains(PluginKeys.JOURNAL_ID)
                : FOLDER.matcher(parts[0]).find();
        if (!isEvents && !(name.contains(PluginKeys.STATE) && name.contains("|"))) return null;
        var id = parts.length > 1 && INDEX_FOLDER.matcher(parts[0]).find() ? parts[1] : parts[0];
        return id.substring(id.lastIndexOf('/') + 1);
    }
}
