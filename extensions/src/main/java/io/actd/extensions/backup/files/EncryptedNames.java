package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.PublicKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The names of encrypted files, which the package comment shows. Each begins with a <i>stem</i>, which is the time and
 * the revision, as the name of a plain file does.
 */
final class EncryptedNames {
    private static final String SNAPSHOT = ".db" + PublicKeys.SUFFIX;
    private static final String CHANGES = ".changes" + PublicKeys.SUFFIX;
    private static final String JOURNAL = ".journal";
    private static final Pattern NAME = Pattern.compile("(?<stem>[^.]+)\\.k(?<keys>[0-9a-f]{8})(?:"
            + Pattern.quote(SNAPSHOT) + "|" + Pattern.quote(JOURNAL)
            + "|\\.(?<end>" + LogEnd.FORM + ")" + Pattern.quote(CHANGES) + ")");

    private EncryptedNames() {}

    static String snapshot(String stem, PublicKeys keys) {
        return stem + ".k" + keys.id() + SNAPSHOT;
    }

    static String journal(String stem, PublicKeys keys) {
        return stem + ".k" + keys.id() + JOURNAL;
    }

    /** Returns the path of the change file that replaces a journal. */
    static Path finished(Path journal, LogEnd end) {
        var name = journal.getFileName().toString();
        return journal.resolveSibling(name.replace(JOURNAL, "." + end.text() + CHANGES));
    }

    /** Returns the change file that has replaced a journal, if there is one. */
    static Optional<Path> findFinished(Path journal) throws IOException {
        try (var files = Files.list(journal.resolveSibling("."))) {
            return files.filter(file -> end(file).isPresent() && stem(file).equals(stem(journal)))
                    .map(file -> journal.resolveSibling(file.getFileName()))
                    .findFirst();
        }
    }

    /** Returns the name that the file would have in a plain backup. Any other name is returned as it is. */
    static String plain(String name) {
        var parts = NAME.matcher(name);
        if (!parts.matches()) return name;
        if (name.endsWith(SNAPSHOT)) return parts.group("stem") + ".db";
        return parts.group("stem") + ".changes" + (name.endsWith(JOURNAL) ? ChangeFile.PART : "");
    }

    static String stem(Path file) {
        return file.getFileName().toString().split("\\.", 2)[0];
    }

    static boolean isEncrypted(Path file) {
        return keysId(file).isPresent();
    }

    /** Returns the {@link PublicKeys#id} of an encrypted file. */
    static Optional<String> keysId(Path file) {
        return part(file, "keys");
    }

    /** Returns the end of an encrypted change file that is finished. */
    static Optional<LogEnd> end(Path file) {
        return part(file, "end").map(LogEnd::parse);
    }

    private static Optional<String> part(Path file, String group) {
        var parts = NAME.matcher(file.getFileName().toString());
        return parts.matches() ? Optional.ofNullable(parts.group(group)) : Optional.empty();
    }
}
