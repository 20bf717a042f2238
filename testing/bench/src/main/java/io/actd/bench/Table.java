package io.actd.bench;

import static java.util.stream.Collectors.joining;

import com.google.common.primitives.Doubles;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.ToDoubleFunction;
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

    /**
     * Combines several runs of one row. Of each cell with a ratio, it takes the run with the median ratio, and of each
     * number the median. It lists the failures of all runs. Any other cell is that of the last run.
     */
    static Table median(List<Table> runs) {
        var last = runs.getLast();
        if (runs.size() == 1) return last;
        var row = new ArrayList<String>();
        for (var title : last.header) {
            var cells = runs.stream().map(run -> run.column(title).getFirst()).toList();
            if (title.equals("measured")) {
                row.add(cells.getLast() + ", median of " + runs.size() + " runs");
            } else if (title.equals("failed")) {
                row.add(String.join(", ", cells));
            } else if (cells.stream().allMatch(cell -> cell.contains(" = ") || Doubles.tryParse(cell) != null)) {
                row.add(median(cells, Comparison::ratio));
            } else {
                row.add(cells.getLast());
            }
        }
        return of(last.header, row);
    }

    /** The element with the median figure; of two, the one with the higher figure. */
    static <T> T median(List<T> elements, ToDoubleFunction<T> figure) {
        return elements.stream()
                .sorted(Comparator.comparingDouble(figure))
                .toList()
                .get(elements.size() / 2);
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
