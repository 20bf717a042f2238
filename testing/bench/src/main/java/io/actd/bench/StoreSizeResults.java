package io.actd.bench;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The figures of {@link StoreSizeBenchmark}. They accumulate in a CSV file, so that each size and server can be
 * measured by itself. The tables are generated from that file after each figure.
 */
final class StoreSizeResults {
    /** A row of the tables. */
    enum Figure {
        RESIDENT("resident memory, MiB"),
        ANONYMOUS("memory without mapped files, MiB"),
        HEAP_PER_KEY("heap per key, B"),
        HEAP_PER_REVISION("heap per uncompacted revision, B"),
        DISK("disk after the compaction, MiB"),
        DEFRAGMENTED_DISK("disk after defragment, MiB"),
        WRITTEN("bytes written per byte of data"),
        FILL("fill, s"),
        START("start after kill -9, s"),
        LARGE_COMPACTION("compaction after overwriting half, s"),
        SMALL_COMPACTION("compaction of 1 000 revisions, s"),
        RANGE_STREAM("RangeStream of all keys, s"),
        KEYS_ONLY("100 000 keys without values, s"),
        PAGES("100 pages of 500 keys, s"),
        HASH("HashKV, s"),
        DEFRAGMENT("defragment, s"),
        LEARNER("an empty learner catches up, s"),
        DELETE("delete of all keys, s");

        final String title;

        Figure(String title) {
            this.title = title;
        }
    }

    private static final String SLOWEST_PUT = "_SLOWEST_PUT";

    private record Key(String server, StoreSize size, String figure) {}

    private final Path root;
    private final Path csv;
    private final boolean writes;
    private final Map<Key, Double> values = new HashMap<>();

    /** What this process has measured. The value of a key is the median. */
    private final ListMultimap<Key, Double> runs = ArrayListMultimap.create();

    /**
     * @param root of the source tree
     * @param writes false to neither read the earlier results nor change any file
     */
    StoreSizeResults(Path root, boolean writes) throws IOException {
        this.root = root;
        this.csv = root.resolve("testing/bench/store-sizes.csv");
        this.writes = writes;
        if (!writes || !Files.exists(csv)) return;
        for (var line : Files.readAllLines(csv)) {
            var cells = line.split(",", -1);
            values.put(new Key(cells[0], StoreSize.parse(cells[1]), cells[2]), Double.parseDouble(cells[3]));
        }
    }

    void add(String server, StoreSize size, Figure figure, double value) throws IOException {
        System.err.printf("%s, %s: %s: %s%n", server, size.title(), figure.title, number(value));
        put(new Key(server, size, figure.name()), value);
    }

    /** Adds the slowest Put of another client during the step that this figure times. */
    void addSlowestPut(String server, StoreSize size, Figure figure, double millis) throws IOException {
        System.err.printf("    slowest Put, ms: %s%n", number(millis));
        put(new Key(server, size, figure.name() + SLOWEST_PUT), millis);
    }

    private void put(Key key, double value) throws IOException {
        runs.put(key, value);
        values.put(key, Double.parseDouble(number(Table.median(runs.get(key), Double::doubleValue))));
        if (!writes) return;
        var lines = new ArrayList<String>();
        values.forEach((k, v) -> lines.add(String.join(",", k.server, k.size.toString(), k.figure, number(v))));
        Collections.sort(lines);
        Files.write(csv, lines);
        new ResultsFile(root, "docs/operations/sizing.md", true).replace("store-sizes", "\n" + tables("etcd") + "\n");
    }

    /** Compares actd with etcd or with the baseline, in one column for each size. */
    String tables(String other) {
        var sizes = other.equals("etcd") ? sizes("actd", other) : sizes(other);
        return "Each cell is actd / " + other + " = **ratio**.\n\n"
                + table("keys × value", "", other, sizes).markdown() + "\n"
                + table("slowest Put of another client, ms", SLOWEST_PUT, other, sizes)
                        .markdown();
    }

    private Table table(String corner, String suffix, String other, List<StoreSize> sizes) {
        var rows = new ArrayList<List<String>>();
        for (var figure : Figure.values()) {
            var cells = sizes.stream()
                    .map(size -> cell(other, size, figure.name() + suffix))
                    .toList();
            var title = suffix.isEmpty() ? figure.title : figure.title.replace(", s", "");
            if (cells.stream().anyMatch(cell -> !cell.isEmpty())) rows.add(row(title, cells.stream()));
        }
        return new Table(row(corner, sizes.stream().map(StoreSize::title)), rows);
    }

    private static List<String> row(String first, Stream<String> others) {
        return Stream.concat(Stream.of(first), others).toList();
    }

    private String cell(String other, StoreSize size, String figure) {
        return cell(values.get(new Key("actd", size, figure)), values.get(new Key(other, size, figure)));
    }

    /** Writes two figures, of which either may be missing, and their ratio. */
    static String cell(@Nullable Double ours, @Nullable Double theirs) {
        if (ours == null) return theirs == null ? "" : "– / " + number(theirs);
        if (theirs == null) return number(ours) + " / –";
        return number(ours) + " / " + number(theirs) + (theirs == 0 ? "" : " = **" + round(ours / theirs, 2) + "**");
    }

    private List<StoreSize> sizes(String... servers) {
        return values.keySet().stream()
                .filter(key -> Arrays.asList(servers).contains(key.server))
                .map(Key::size)
                .distinct()
                .sorted()
                .toList();
    }

    static String number(double value) {
        return round(value, 3);
    }

    /** Writes a number with at most this many significant digits. */
    static String round(double value, int digits) {
        return BigDecimal.valueOf(value)
                .round(new MathContext(digits))
                .stripTrailingZeros()
                .toPlainString();
    }
}
