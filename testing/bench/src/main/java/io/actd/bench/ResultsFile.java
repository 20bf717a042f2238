package io.actd.bench;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * {@code RESULTS.md}, whose generated sections lie between two HTML comments. Each row is written when it has been
 * measured, so an interrupted run keeps its results.
 */
final class ResultsFile {
    private final Path root;
    private final Path file;
    private final boolean writes;
    private final Map<String, Table> added = new LinkedHashMap<>();

    /** By the section and the first cell of the row. */
    private final ListMultimap<List<String>, Table> runs = ArrayListMultimap.create();

    /**
     * @param root of the source tree
     * @param writes false to leave the files as they are
     */
    ResultsFile(Path root, boolean writes) {
        this(root, "testing/bench/RESULTS.md", writes);
    }

    /** For another page with generated sections. */
    ResultsFile(Path root, String page, boolean writes) {
        this.root = root;
        this.file = root.resolve(page);
        this.writes = writes;
    }

    /**
     * Merges one row into the table of a section. A row that this object was given before becomes the
     * {@link Table#median} of its runs.
     */
    void add(String section, Table row) throws IOException {
        var all = runs.get(List.of(section, row.rows().getFirst().getFirst()));
        all.add(row);
        var median = Table.median(all);
        added.merge(section, median, Table::merge);
        if (writes) replace(section, "\n" + table(section).merge(median).markdown() + "\n");
    }

    /** Replaces the text between a section's markers. */
    void replace(String section, String text) throws IOException {
        if (writes) Files.writeString(file, find(section).replaceFirst(Matcher.quoteReplacement(text)));
    }

    /** Updates the {@link Summary}, which includes the rows of earlier runs. */
    void summarize() throws IOException {
        if (writes) Summary.write(root);
    }

    /** Prints the rows of this run. */
    void print(PrintStream out) {
        added.forEach((section, table) -> out.print("\n" + section + "\n\n" + table.markdown()));
    }

    Table table(String section) throws IOException {
        return Table.parse(find(section).group());
    }

    private Matcher find(String section) throws IOException {
        var between = Pattern.compile("(?s)(?<=<!-- " + section + " -->\n).*(?=<!-- /" + section + " -->)");
        var matcher = between.matcher(Files.readString(file));
        if (!matcher.find()) throw new IOException(file + " has no section " + section);
        return matcher;
    }
}
