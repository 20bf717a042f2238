package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.lease.LockCommand;
import io.actd.extensions.api.tool.RawArguments;
import io.actd.node.Actd;
import io.actd.testkit.Ports;
import io.actd.testkit.SrvServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Cases that {@link RecordedCommandsTest} does not cover: large responses, files, and errors with advice. */
class ActdctlTest {
    private static Actd server;
    private static ActdctlRunner tool;

    @TempDir
    Path directory;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        server = TestServer.start(data.resolve("member"));
        tool = new ActdctlRunner(server.clientUrls().getFirst());
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void commandWithSeveralConnections_asksForThePasswordOnce() {
        var result = tool.runWith("secret\n", "--user=ann", "--dial-timeout=1ms", "endpoint", "status", "--cluster");
        assertFalse(result.err().contains("a password is required"), result.err());
    }

    @Test
    void globalFlagAfterDoubleDash_doesNotConflictWithItsVariable() {
        assertEquals("OK\n", tool.run("put", "flag", "--", "--endpoints").out());
    }

    @Test
    void invalidTtl_namesItsFlag() {
        assertTrue(tool.run("put", "k", "v", "--ttl=soon").err().contains("for \"--ttl\" flag"));
    }

    @Test
    void getInATxn_acceptsATimeButNoBackup() {
        tool.run("put", "timed", "1");
        var result = tool.runWith("\nget timed --at 0s\n\n\n", "txn");
        assertEquals(0, result.exitCode(), result.err());
        assertEquals(3, tool.runWith("\nget timed --backup b\n\n\n", "txn").exitCode());
    }

    @Test
    void passwords_mayComeFromAScript() {
        assertEquals(
                "User ann created\n",
                tool.runWith("secret\nsecret\n", "user", "add", "ann").out());
        assertEquals(128, tool.runWith("secret\nother\n", "user", "add", "bob").exitCode());
        assertEquals(128, tool.runWith("", "user", "add", "bob").exitCode());
        assertEquals("ann\n", tool.run("user", "list").out());
    }

    @Test
    void repeatedWithRequestId_appliesOnce() {
        var flag = "--request-id=" + System.currentTimeMillis();
        for (int i = 0; i < 2; i++) {
            assertEquals("OK\n", tool.run("put", "once", "1", flag + "-put").out());
            var txn = tool.runWith("version(\"once\") = \"1\"\n\nput once 2\n\n\n", "txn", flag + "-txn");
            assertEquals("SUCCESS\n\nOK\n", txn.out());
            assertEquals(
                    "1\nonce\n2\n",
                    tool.run("del", "once", "--prev-kv", flag + "-del").out());
            assertEquals("", tool.run("get", "once").out());
        }
        assertTrue(tool.run("put", "once", "3", flag + "-put").err().contains("used for a different request"));
        assertEquals(128, tool.run("put", "once", "3", "--request-id=abc").exitCode());
        assertEquals(
                3, tool.runWith("\nput once 3 " + flag + "-op\n\n\n", "txn").exitCode());
    }

    /** The values are longer than the flow-control windows of both sides. */
    @Test
    @Tag("slow")
    void largeValues_roundTrip() {
        var value = "0123456789".repeat(100_000);
        assertEquals("OK\n", tool.runWith(value, "put", "long").out());
        for (int i = 0; i < 12; i++) tool.runWith(value, "put", "long/" + i);
        assertEquals(value + "\n", tool.run("get", "long", "--print-value-only").out());
        assertEquals(
                13 * 1_000_001,
                tool.run("get", "--prefix", "long", "--print-value-only").out().length());
        assertEquals(
                13 * 1_000_001,
                tool.run("get", "--prefix", "long", "--print-value-only", "--stream")
                        .out()
                        .length());
    }

    @Test
    void savedSnapshot_hasChecksumAndOwnerOnlyMode() throws Exception {
        tool.run("put", "saved", "value");
        var file = directory.resolve("backup.db");
        var result = tool.run("snapshot", "save", file.toString());
        assertEquals("Snapshot saved at " + file + "\nServer version 3.7.0\n", result.out());
        assertEquals(32, Files.size(file) % 512);
        assertEquals(
                "rw-------",
                java.nio.file.attribute.PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        try (var files = Files.list(directory)) {
            assertEquals(List.of(file), files.toList());
        }
    }

    @Test
    void sequentialPutWithTtl_printsTheKeyAndGrantsALease() {
        var key = tool.run("put", "jobs/", "resize", "--sequential", "--ttl", "90.5s")
                .out()
                .strip();
        assertTrue(key.matches("jobs/[0-9]{19}"), key);
        var lease = tool.run("get", key, "-w", "fields", "--hex").out().replaceAll("(?s).*\"Lease\" : (\\w+).*", "$1");
        assertTrue(tool.run("lease", "timetolive", lease).out().contains("TTL(91s)"));
        assertEquals("OK\n", tool.run("put", key, "again", "--ttl", "600").out());
        assertEquals(128, tool.run("put", key, "never", "--ttl", "0").exitCode());
        assertEquals(
                128,
                tool.runWith("\nput " + key + " never --ttl 5s\n\n\n", "txn").exitCode());
        assertEquals("1\n", tool.run("del", key).out());
    }

    @Test
    void history_listsAllVersions() {
        for (var value : List.of("one", "two", "three")) tool.run("put", "versioned", value);
        assertEquals(
                "version 3\nthree\nversion 2\ntwo\nversion 1\none\n",
                tool.run("history", "versioned").out().replaceAll("revision [0-9]+, (.*), " + Times.TIME, "$1"));
    }

    @Test
    void endpointStatusAsFields_printsEachFieldOnce() { // as etcdctl 3.7.4
        var names = tool.run("endpoint", "status", "-w", "fields")
                .out()
                .strip()
                .lines()
                .map(line -> line.split("\"")[1])
                .toList();
        assertTrue(names.contains("RaftTerm"), names::toString);
        assertEquals(names.stream().distinct().toList(), names);
    }

    private static String revisionOf(String... command) {
        var args = Stream.concat(Stream.of(command), Stream.of("-w", "fields")).toArray(String[]::new);
        return tool.run(args).out().replaceAll("(?s).*\"Revision\" : ([0-9]+).*", "$1");
    }

    @Test
    void historyOfDeletedKey_listsEveryGeneration() {
        var first = revisionOf("put", "gone", "one");
        var deleted = revisionOf("del", "gone");
        var second = revisionOf("put", "gone", "two");
        var last = revisionOf("del", "gone");
        tool.run("put", "gone/other", "x");
        assertEquals(
                "revision %s, deleted\nrevision %s, version 1\ntwo\nrevision %s, deleted\nrevision %s, version 1\none\n"
                        .formatted(last, second, deleted, first),
                tool.run("history", "gone").out().replaceAll(", " + Times.TIME, ""));
        assertEquals(
                "{\"key\":\"Z29uZQ==\",\"mod_revision\":" + last + ",\"unix_millis\":T,\"deleted\":true}\n",
                tool.run("history", "gone", "--limit", "1", "-w", "json").out().replaceAll("[0-9]{13}", "T"));
        assertTrue(tool.run("history", "never").err().contains("\"never\" never existed"));
    }

    @Test
    void diffWithFromAndTo_ignoresTheirOrder() {
        var from = revisionOf("put", "order", "old");
        var to = revisionOf("put", "order", "new");
        tool.run("put", "order", "later");
        var forward = "- order old\n+ order new\n";
        assertEquals(forward, tool.run("diff", "--to", to, "--from", from).out());
        assertEquals(forward, tool.run("diff", "--to", to, "--rev", from).out());
        assertEquals(128, tool.run("diff", "--to", to).exitCode());
    }

    @Test
    void escapesInTxn_giveExactBytes() {
        var value = "v".repeat(100_000);
        var put = "\nput \"bin\\xff\\u00e9\\376\" \"" + value + "\"\n\n\n";
        assertEquals("SUCCESS\n\nOK\n", tool.runWith(put, "txn").out());
        assertEquals(
                "\\x62\\x69\\x6e\\xff\\xc3\\xa9\\xfe\n\n",
                tool.run("get", "bin", "--prefix", "--keys-only", "--hex").out());
        assertEquals(
                "SUCCESS\n",
                tool.runWith("value(\"bin\\xffé\\xfe\") = \"" + value + "\"\n\n\n\n", "txn")
                        .out());
        assertEquals(3, tool.runWith("\nput \"\\xzz\" v\n\n\n", "txn").exitCode());
    }

    @Test
    void discoverySrv_givesTheEndpointsToInspect() throws Exception {
        int port = URI.create(tool.endpoint()).getPort();
        try (var dns = new SrvServer("_etcd-client", List.of(port))) {
            var elsewhere = new ActdctlRunner("127.0.0.1:" + Ports.free());
            var found = "http://localhost:" + port;
            assertTrue(elsewhere
                    .run("endpoint", "status", "-d", "example.org")
                    .out()
                    .startsWith(found + ", "));
            assertTrue(elsewhere.run("defrag", "-d", "example.org").out().contains("member[" + found + "]"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "gte k,get",
        "membr lock,member",
        "member lst,list",
        "help snap,snapshot",
        "get k --prefx,--prefix",
        "get k --endpoint=x,--endpoints",
        "get k -prefix,--prefix"
    })
    void mistypedWord_getsASuggestion(String command, String suggestion) {
        var result = tool.run(command.split(" "));
        assertEquals(1, result.exitCode());
        assertTrue(result.err().contains("\n\nDid you mean this?\n\t" + suggestion + "\n\n"), result.err());
    }

    @Test
    void usageLines_nameTheArguments() {
        var out = new ByteArrayOutputStream();
        var original = System.out;
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        try {
            tool.run("get", "--help");
            tool.run("quota", "set", "--help");
        } finally {
            System.setOut(original);
        }
        assertEquals(
                List.of(
                        "Usage: actdctl get [FLAGS] KEY [END]",
                        "Usage: actdctl quota set [FLAGS] PREFIX",
                        "       actdctl quota set [FLAGS] --role ROLE"),
                out.toString(StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.contains("[FLAGS]"))
                        .toList());
    }

    @Test
    void unrelatedWord_getsNoSuggestion() {
        assertEquals(
                "Error: unknown command \"frobnicate\" for \"actdctl\"\nRun 'actdctl --help' for usage.\n",
                tool.run("frobnicate").err());
    }

    @Test
    void diff_showsWhatChanged() {
        tool.run("put", "d/same", "x");
        tool.run("put", "d/old", "x");
        var before = revisionOf("put", "d/other", "1");
        tool.run("put", "d/other", "2");
        tool.run("del", "d/old");
        tool.run("put", "d/new", "x");
        assertEquals(
                "+ d/new x\n- d/old x\n- d/other 1\n+ d/other 2\n",
                tool.run("diff", "d/", "--rev", before).out());
    }

    @Test
    void top_countsByPrefix() {
        var puts = IntStream.range(0, 50).mapToObj(i -> "put top/a/" + i + " value\n");
        tool.runWith(puts.collect(Collectors.joining("", "\n", "\n\n")), "txn");
        tool.run("put", "top/b/c/d", "v");
        tool.run("put", "top/last", "");
        var lines =
                tool.run("top", "top/", "--depth", "1", "--once").out().lines().toList();
        assertTrue(lines.getFirst().contains(" 52 keys, 658 B, "), lines.getFirst());
        assertEquals(
                List.of("50 640 B 0 B top/a/", "1 10 B 0 B top/b/", "1 8 B 0 B top/"),
                withoutRates(lines.subList(2, 5)));
        assertTrue(tool.run("top", "top/", "--once", "-w", "json")
                .out()
                .contains("\"prefix\":\"top/b/c/\",\"keys\":1,\"bytes\":10,"));
    }

    private static List<String> withoutRates(List<String> rows) {
        return rows.stream()
                .map(row -> row.strip().replaceAll(" +(\\d+\\.\\d  )?", " "))
                .toList();
    }

    @Test
    void topWithLeadingSlash_doesNotCountItAsASegment() {
        tool.run("put", "/registry/pods/default/a", "v");
        var report = tool.run("top", "--once", "--rows", "1000").out();
        assertTrue(report.contains("  /registry/pods/\n"), report);
    }

    @Test
    void usage_listsTheLargestChildrenAndHotKeys() {
        tool.run("put", "use/a/1", "v");
        for (int i = 0; i < 2; i++) tool.run("put", "use/b/1", "value");
        var lines = withoutRates(tool.run("usage", "use/", "--limit", "1", "--hot-keys", "1")
                .out()
                .lines()
                .toList());
        assertEquals(
                List.of(
                        "KEYS SIZE HISTORY WRITES/S PREFIX",
                        "1 12 B use/b/",
                        "1 8 B 0 B (others)",
                        "2 20 B (total)",
                        "",
                        "KEYS SIZE HISTORY WRITES/S HOT KEY",
                        "1 12 B use/b/1"),
                lines.stream().map(line -> line.replaceAll("B 2\\d B", "B")).toList());
    }

    @Test
    void roleQuota_isListedUntilItIsDeleted() {
        tool.run("role", "add", "limited");
        assertEquals(
                "Quota of role \"limited\" set\n",
                tool.run(
                                "quota",
                                "set",
                                "--role",
                                "limited",
                                "--max-request-rate",
                                "9",
                                "--max-write-rate",
                                "8",
                                "--max-write-byte-rate",
                                "7",
                                "--max-watches",
                                "6")
                        .out());
        assertTrue(tool.run("quota", "list").out().replaceAll(" +", " ").endsWith(" 9 8 7 B 6 default limited\n"));
        assertTrue(tool.run("quota", "set", "p/", "--max-leases", "1").err().contains("need --role"));
        tool.run("role", "delete", "limited");
        assertTrue(tool.run("quota", "set", "--role", "limited", "--max-leases", "1")
                .err()
                .contains("role name not found"));
        assertEquals(
                "Quota of role \"limited\" deleted\n",
                tool.run("quota", "delete", "--role", "limited").out());
        assertTrue(tool.run("quota", "delete", "--role", "limited").err().contains("no quota found"));
    }

    @Test
    void quota_limitsPutsUntilItIsDeleted() {
        assertEquals(
                "Quota of \"lim/\" set\n",
                tool.run("quota", "set", "lim/", "--max-bytes", "1.5KiB", "--max-history-bytes", "2000")
                        .out());
        tool.run("put", "lim/a", "v");
        assertEquals(
                "1 - 6 B 1.5 kB 0 B 2.0 kB lim/",
                tool.run("quota", "list")
                        .out()
                        .lines()
                        .toList()
                        .getLast()
                        .strip()
                        .replaceAll(" +", " "));
        assertEquals(
                "Error: actd: quota exceeded: prefix \"lim/\" is limited to 1536 bytes\n",
                tool.run("put", "lim/b", "v".repeat(1526)).err());
        assertTrue(tool.run("quota", "set", "lim/").err().contains("needs a positive"));
        assertTrue(tool.run("quota", "set", "lim/", "--max-bytes", "9999999TiB")
                .err()
                .contains("must be a size"));
        assertTrue(tool.run("quota", "delete", "lim").err().contains("no quota found"));
        tool.run("quota", "delete", "lim/");
        assertEquals("OK\n", tool.run("put", "lim/b", "v".repeat(1526)).out());
    }

    /** As with {@code actdctl top | head}. */
    @Test
    void closedPipe_exitsWith0() throws Exception {
        var pipe = Pipe.open();
        pipe.source().close();
        try (var sink = pipe.sink()) {
            var top = new Actdctl();
            top.out = Channels.newOutputStream(sink);
            assertEquals(0, top.execute(tool.environment(), "top", "--once"));
        }
    }

    @Test
    void lock_isHeldWhileTheCommandRuns() throws Exception {
        var seen = directory.resolve("seen");
        assertEquals(
                0,
                tool.run("lock", "l", "--", "sh", "-c", "echo $ETCD_LOCK_KEY >" + seen)
                        .exitCode());
        assertTrue(Files.readString(seen).matches("l/[0-9a-f]+\n"));
        assertEquals(3, tool.run("lock", "l", "--", "sh", "-c", "exit 3").exitCode());
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void lockLeaseIsRevokedWhileTheCommandRuns_stopsTheCommand() throws Exception {
        var key = directory.resolve("key");
        var script = "echo $ETCD_LOCK_KEY >%s; while [ -e %1$s ]; do sleep 0.1; done".formatted(key);
        var err = System.err;
        var errors = new ByteArrayOutputStream();
        System.setErr(new PrintStream(errors, true, StandardCharsets.UTF_8));
        try {
            var holder = new FutureTask<>(() ->
                    new Actdctl().execute(tool.environment(), "lock", "--ttl=10", "l3", "--", "sh", "-c", script));
            Thread.ofPlatform().daemon().start(holder);
            while (!holder.isDone() && key.toFile().length() == 0) Thread.sleep(10);
            var lease = Files.readString(key).strip().substring("l3/".length());
            assertEquals(0, tool.run("lease", "revoke", lease).exitCode());
            assertEquals(LockCommand.LOCK_LOST, holder.get(60, TimeUnit.SECONDS));
            assertTrue(errors.toString(StandardCharsets.UTF_8).contains("the command was stopped"));
        } finally {
            System.setErr(err);
            Files.deleteIfExists(key);
        }
    }

    @Test
    void endpointWithSchemeUnixs_isASocketFile() {
        var result = new ActdctlRunner("unixs://" + directory.resolve("absent")).run("--dial-timeout=1ms", "get", "k");
        assertTrue(result.err().contains("cannot reach unixs://"), result.err());
    }

    @Test
    void lockWaiterKeyDeleted_failsImmediately() throws Exception {
        tool.run("put", "l2/holder", "");
        var waiter = new FutureTask<>(() -> tool.run("lock", "l2", "--", "true"));
        Thread.ofPlatform().daemon().start(waiter);
        // From "l2/0" to "l2/g": the keys that are named by a lease.
        var delete = HttpRequest.newBuilder(URI.create(tool.endpoint() + "/v3/kv/deleterange"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"bDIvMA==\",\"range_end\":\"bDIvZw==\"}"))
                .build();
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            while (!waiter.isDone()
                    && !http.send(delete, BodyHandlers.ofString()).body().contains("deleted")) {}
        }
        assertTrue(waiter.get(30, TimeUnit.SECONDS).err().contains("mutex: session is expired"));
    }

    @Test
    void watch_runsACommandForEachChange() throws Exception {
        var seen = directory.resolve("events");
        tool.run("put", "watched", "1");
        var args = new String[] {
            "watch",
            "watched",
            "--rev",
            "1",
            "--",
            "sh",
            "-c",
            "echo $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_VALUE >>" + seen
        };
        var watching = new Actdctl();
        watching.out = java.io.OutputStream.nullOutputStream();
        var thread = new Thread(() -> watching.execute(tool.environment(), args));
        thread.setDaemon(true);
        thread.start();
        tool.run("del", "watched");
        CompletableFuture.runAsync(() -> {
                    while (!read(seen).equals("\"PUT\" \"1\"\n\"DELETE\" \"\"\n")) LockSupport.parkNanos(1_000_000);
                })
                .get(30, TimeUnit.SECONDS);
        thread.interrupt();
    }

    private static String read(Path file) {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (java.io.IOException e) {
            return "";
        }
    }

    @Test
    void connectionErrors_includeAdvice() {
        var nobody = new ActdctlRunner("127.0.0.1:" + Ports.free()).run("get", "a", "--dial-timeout", "200ms");
        assertEquals(1, nobody.exitCode());
        assertTrue(nobody.err().contains("connection refused"), nobody.err());
        var secure =
                new ActdctlRunner(tool.endpoint().replace("http:", "https:")).run("get", "a", "--dial-timeout", "10m");
        assertTrue(secure.err().contains("use http://"), secure.err());
    }

    @Test
    void diffWithoutRevision_namesTheFlag() {
        assertTrue(tool.run("diff", "d/").err().contains("diff needs --rev"));
        assertTrue(tool.run("diff", "d/", "--rev").err().contains("flag needs an argument: --rev"));
    }

    @Test
    void flagAndVariableBothSet_exitsWith1() {
        assertEquals(1, tool.run("get", "a", "--endpoints", "127.0.0.1:2379").exitCode());
    }

    @Test
    void nonUtf8Argument_keepsItsBytes() {
        assertEquals(ByteString.copyFrom(new byte[] {'a', (byte) 0xff}), RawArguments.bytes("a\udcff"));
        assertEquals(ByteString.copyFromUtf8("ключ \ud83d\ude00"), RawArguments.bytes("ключ \ud83d\ude00"));
    }
}
