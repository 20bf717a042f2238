package io.actd.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.actd.bench.BreadthBenchmark.Count;
import io.actd.bench.BreadthBenchmark.Row;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The rows of {@link BreadthBenchmark} in which the client is under test too: the command line tools, and the Java
 * client. etcd gets its own tools, and jetcd.
 */
final class ProgramRows implements AutoCloseable {
    private static final String KEY = "/java";
    private static final String VALUE = "v".repeat(256);

    interface Call {
        void run() throws Exception;
    }

    private final ServerUnderTest target;
    private final String launcher;
    private final boolean isActd;
    private final List<Runnable> onClose = new ArrayList<>();

    /** The tools must lie beside the launcher. */
    ProgramRows(ServerUnderTest target, String launcher, boolean isActd) {
        this.target = target;
        this.launcher = launcher;
        this.isActd = isActd;
    }

    /** Returns the rows by their names. Call it once, when the store is filled. */
    Map<String, Row> rows() throws Exception {
        var calls = new LinkedHashMap<String, Call>();
        var url = target.url(target.leaderPort());
        addJavaClient(calls, url);
        var endpoint = "--endpoints=" + url;
        calls.put("tool: get", () -> tool("ctl", endpoint, "get", "/many/0"));
        calls.put("tool: list of 5 000", () -> tool("ctl", endpoint, "get", "--prefix", "/some/"));
        // The passes let the store grow by as much as its server can write. So the backup is taken only now.
        Path directory = target.newDirectory();
        var backup = directory.resolve("backup.db").toString();
        var saveUsage = target.usage();
        var save = repeat(() -> tool("ctl", endpoint, "snapshot", "save", backup), 0);
        var saved = new Count(
                1,
                0,
                save.seconds(),
                save.clientCpuSeconds() + saveUsage.totals().cpuSeconds());
        calls.put("tool: snapshot status", () -> tool("utl", "snapshot", "status", backup));
        calls.put("tool: snapshot restore", () -> {
            tool("utl", "snapshot", "restore", backup, "--data-dir=" + directory.resolve("restored"));
            ServerUnderTest.delete(directory.resolve("restored"));
        });
        var rows = new LinkedHashMap<String, Row>();
        calls.forEach((name, call) -> rows.put(name, length -> repeat(call, length.toNanos())));
        rows.put("tool: snapshot save, once after the fill", length -> saved);
        return rows;
    }

    private void addJavaClient(Map<String, Call> calls, String url) {
        if (isActd) {
            var store = Store.connect(Settings.of(url));
            onClose.add(store::close);
            calls.put("Java client: Put", () -> store.put(KEY, VALUE));
            calls.put("Java client: Get", () -> store.get(KEY));
            calls.put("Java client: Get of 500 kB", () -> store.get("/large"));
        } else {
            var client = Client.builder().endpoints(url).build();
            onClose.add(client::close);
            var kv = client.getKVClient();
            calls.put("Java client: Put", () -> kv.put(bytes(KEY), bytes(VALUE)).get());
            calls.put("Java client: Get", () -> kv.get(bytes(KEY)).get());
            calls.put(
                    "Java client: Get of 500 kB", () -> kv.get(bytes("/large")).get());
        }
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private void tool(String suffix, String... arguments) throws IOException, InterruptedException {
        var tool = new ProcessBuilder(launcher + suffix)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        tool.command().addAll(List.of(arguments));
        tool.environment().putAll(ServerUnderTest.ENVIRONMENT);
        if (tool.start().waitFor() != 0) throw new IOException(tool.command() + " has failed");
    }

    /** Repeats a call for this long, and at least once. */
    static Count repeat(Call call, long nanos) throws Exception {
        double cpuBefore = ResourceUsage.ownCpuSeconds();
        long startNanos = System.nanoTime();
        long calls = 0;
        do {
            call.run();
            calls++;
        } while (System.nanoTime() - startNanos < nanos);
        return new Count(calls, 0, (System.nanoTime() - startNanos) / 1e9, ResourceUsage.ownCpuSeconds() - cpuBefore);
    }

    @Override
    public void close() {
        onClose.forEach(Runnable::run);
    }
}
