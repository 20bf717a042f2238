package io.actd.extensions.api.tool;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A table in a box, as {@code -w table} prints it since etcd 3.7. */
public final class Table {
    private final List<List<String>> rows = new ArrayList<>();

    /** Creates a table with these column headers, which are printed in upper case. */
    public Table(String... columns) {
        rows.add(List.of(columns).stream().map(c -> c.toUpperCase(Locale.ROOT)).toList());
    }

    /** Adds a row with one cell per column, and returns this table. */
    public Table row(String... cells) {
        rows.add(List.of(cells));
        return this;
    }

    /** Adds a row for each item, and returns this table. */
    public <T> Table rows(List<T> items, Function<T, List<String>> cells) {
        items.stream().map(cells).forEach(rows::add);
        return this;
    }

    @Override
    public String toString() {
        int[] widths = widths();
        var text = new StringBuilder(line("┌", "┬", "┐", widths));
        for (int r = 0; r < rows.size(); r++) {
            var row = rows.get(r);
            boolean head = r == 0;
            text.append(joined("│", "│", "│", widths.length, i -> " " + cell(row.get(i), widths[i], head) + " "));
            if (head) text.append(line("├", "┼", "┤", widths));
        }
        return text.append(line("└", "┴", "┘", widths)).toString();
    }

    /** Returns the table without a box, with left-aligned columns. */
    public String toPlainString() {
        int[] widths = widths();
        return rows.stream()
                .map(row -> joined(
                                "",
                                "  ",
                                "",
                                widths.length,
                                i -> row.get(i) + " ".repeat(widths[i] - length(row.get(i))))
                        .stripTrailing())
                .collect(Collectors.joining("\n", "", "\n"));
    }

    private int[] widths() {
        int columns = rows.getFirst().size();
        int[] widths = new int[columns];
        for (var row : rows) {
            for (int i = 0; i < columns; i++) widths[i] = Math.max(widths[i], length(row.get(i)));
        }
        return widths;
    }

    private static String line(String left, String middle, String right, int[] widths) {
        return joined(left, middle, right, widths.length, i -> "─".repeat(widths[i] + 2));
    }

    private static String joined(String left, String middle, String right, int columns, IntFunction<String> cell) {
        return IntStream.range(0, columns).mapToObj(cell).collect(Collectors.joining(middle, left, right + "\n"));
    }

    /** Centres headers and right-aligns all other cells. */
    private static String cell(String text, int width, boolean head) {
        int space = width - length(text);
        int before = head ? space / 2 : space;
        return " ".repeat(before) + text + " ".repeat(space - before);
    }

    private static int length(String text) {
        return text.codePointCount(0, text.length());
    }
}
