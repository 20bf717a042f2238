package io.actd.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** {@code RESULTS.md}, whose generated sections lie between two HTML comments. */
final class ResultsFile {
    private ResultsFile() {}

    /** Replaces the text between a section's markers, in the source tree at {@code root}. */
    static void replaceSection(Path root, String name, String section) throws IOException {
        var results = root.resolve("testing/bench/RESULTS.md");
        var text = Files.readString(results);
        var marker = "<!-- " + name + " -->\n";
        int start = text.indexOf(marker);
        int end = text.indexOf("<!-- /" + name + " -->");
        if (start < 0 || end < start) throw new IOException(results + " has no section " + name);
        Files.writeString(results, text.substring(0, start) + marker + section + text.substring(end));
    }
}
