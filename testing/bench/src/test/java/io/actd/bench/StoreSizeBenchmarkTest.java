package io.actd.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.bench.StoreSizeResults.Figure;
import io.actd.testkit.Etcd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreSizeBenchmarkTest {
    @TempDir
    Path root;

    @Test
    void separateRuns_accumulateInTable() throws IOException {
        Files.createDirectories(root.resolve("testing/bench"));
        var page = Files.createDirectories(root.resolve("docs/operations")).resolve("sizing.md");
        Files.writeString(page, "<!-- store-sizes -->\n<!-- /store-sizes -->\n");

        addStart("actd", "1000000x2048", 99);
        addStart("etcd", "1000000x2048", 12);
        addStart("actd", "10000000x512", 7);
        addStart("actd", "500000x2048", 2);
        addStart("actd", "1000000x2048", 3.0004);

        var table = Table.parse(Files.readString(page).split("\\| slowest", -1)[0]);
        assertEquals(
                Table.of(
                        List.of("keys × value", "500 000 × 2 KiB", "1 000 000 × 2 KiB", "10 000 000 × 512 B"),
                        List.of(Figure.START.title, "2 / –", "3 / 12 = **0.25**", "7 / –")),
                table);
    }

    /** etcd starts much faster than a JVM, and gets the same requests. */
    @Test
    @Tag("slow")
    void smallStoreOfEtcd_yieldsAllFiguresExceptTheHeap() throws Exception {
        var etcd = Etcd.binary("etcd");
        var results = new StoreSizeResults(root, false);
        try (var server = new ServerUnderTest("etcd", 1, false, root)) {
            server.start(etcd, List.of("--heartbeat-interval=20", "--election-timeout=200"));
            new StoreSizeBenchmark(server, etcd, new StoreSize(1001, 64), Pattern.compile(""), results).run();
        }
        var tables = results.tables("etcd");
        var missing = Arrays.stream(Figure.values()).filter(figure -> !tables.contains(figure.title));
        assertEquals(List.of(Figure.HEAP_PER_KEY, Figure.HEAP_PER_REVISION), missing.toList());
    }

    private void addStart(String server, String size, double seconds) throws IOException {
        new StoreSizeResults(root, true).add(server, StoreSize.parse(size), Figure.START, seconds);
    }
}
