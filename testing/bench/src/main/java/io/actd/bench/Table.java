package io.actd.bench;

import static java.util.stream.Collectors.joining;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Stream;

/** A Markdown table whose rows are identified by their first cell. */
record Table(List<String> header, List<List<String>> rows) {
    static Table of(List<String> header, List<String> row) {
        return new Table(header, List.of(row));
    }

    /** Reads what {@link #markdown} wrote. A text without a table gives an empty one. */
    static Table parse(String text) {
        var lines = text.lines()
                .filter(line -> line.startsWith("| "))
                .map(line -> List.of(line.substring(2, line.length() - 2).split(" \\| ", -1)))
                .toList();
        return lines.isEmpty()
                ? new Table(List.of(), lines)
                : new Table(lines.getFirst(), lines.subList(1, lines.size()));
    }

    /** Replaces or appends the rows of the newer table. If the columns differ, only its rows remain. */
    Table merge(Table newer) {
        if (!header.equals(newer.header)) return newer;
        var merged = new LinkedHashMap<String, List<String>>();
        Stream.concat(rows.stream(), newer.rows.stream()).forEach(row -> merged.put(row.getFirst(), row));
        return new Table(header, List.copyOf(merged.values()));
    }

    List<String> column(String title) {
        return rows.stream().map(row -> row.get(header.indexOf(title))).toList();
    }

    /** Returns an empty string if the table lacks the row or the column. */
    String cell(String row, String column) {
        int index = header.indexOf(column);
        return rows.stream()
                .filter(cells -> index >= 0 && cells.getFirst().equals(row))
                .findFirst()
                .map(cells -> cells.get(index))
                .orElse("");
    }

    String markdown() {
        return line(header) + "|---|" + "--:|".repeat(header.size() - 1) + "\n"
                + rows.stream().map(Table::line).collect(joining());
    }

    private static String line(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }
}
