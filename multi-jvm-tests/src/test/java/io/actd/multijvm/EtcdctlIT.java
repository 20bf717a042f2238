package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import io.actd.testkit.LogLines;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** etcdctl prints the same for actd as for etcd. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class EtcdctlIT {
    /** etcdctl prints all formats from the same response, and JSON shows each of its fields. */
    private static final List<String> FORMATS = TestSize.of(List.of("json"), List.of("simple", "json", "fields"));

    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static ServerProcess server;
    private static ServerProcess etcd;

    @BeforeAll
    static void startServers() {
        server = SERVERS.launch(SERVERS.configure(ServerUnderTest.underTest()));
        etcd = SERVERS.launch(SERVERS.configure(ServerUnderTest.ETCD));
        server.awaitReady();
        etcd.awaitReady();
    }

    // ctl.md §2: samples of a fresh store
    @Test
    @Order(1)
    void simpleOutput_isThatOfTheSpecification() {
        assertEquals("OK\n", out("put", "foo", "bar"));
        assertTrue(out("endpoint", "hashkv").contains(", 3305255506, "), "vector of §17.1");
        assertEquals("OK\nfoo\nbar\n", out("put", "--prev-kv", "foo", "b2"));
        assertEquals("foo\nb2\n", out("get", "foo"));
        assertEquals("foo\n\n", out("get", "foo", "--keys-only"));
        assertEquals("b2\n", out("get", "foo", "--print-value-only"));
        assertEquals("\\x66\\x6f\\x6f\n\\x62\\x32\n", out("get", "foo", "--hex"));
        assertEquals("", out("get", "none"));
        assertEquals("1\nfoo\nb2\n", out("del", "--prev-kv", "foo"));
        assertEquals("0\n", out("del", "foo"));
        assertEquals("compacted revision 3\n", out("compaction", "3"));
        // spec MD-8
        assertTrue(run(server, "", "endpoint", "health")
                .result()
                .all()
                .contains("is healthy: successfully committed proposal: took ="));
        assertTrue(out("endpoint", "health", "-w", "json").contains("\"health\":true"));
        assertTrue(out("member", "list").matches("[0-9a-f]{1,16}, started, default, http://.*, http://.*, false\n"));
        assertEquals("", out("alarm", "list"));
    }

    // ctl.md §2, every format
    @Test
    @Order(2)
    void keyCommands_printTheSame() {
        for (String format : FORMATS) {
            assertSameOutput("", "put", "k1", "v1", "-w", format);
            assertSameOutput("", "put", "k1", "v2", "--prev-kv", "-w", format);
            assertSameOutput("piped", "put", "k2", "-w", format);
            assertSameOutput("", "put", "k1", "--ignore-value", "-w", format);
            assertSameOutput("", "put", "k1", "--lease", "123", "v", "-w", format);
            assertSameOutput("", "get", "k1", "-w", format);
            assertSameOutput("", "get", "k", "--prefix", "-w", format);
            assertSameOutput(
                    "",
                    "get",
                    "k",
                    "--prefix",
                    "--limit",
                    "1",
                    "--order",
                    "DESCEND",
                    "--sort-by",
                    "MODIFY",
                    "-w",
                    format);
            assertSameOutput("", "get", "k1", "--rev", "2", "-w", format);
            assertSameOutput("", "get", "k1", "--rev", "4000", "-w", format);
            assertSameOutput("", "get", "k", "--from-key", "--keys-only", "-w", format);
            assertSameOutput("", "get", "none", "--consistency", "s", "-w", format);
            assertSameOutput(
                    "value(\"k1\") = \"v2\"\n\nput a \"1\"\nget k1\ndel k2\n\nput a \"2\"\n\n", "txn", "-w", format);
            assertSameOutput("ver(\"none\") > \"0\"\n\nput a \"1\"\n\nget k1\n\n", "txn", "-w", format);
            assertSameOutput("\n\nput a \"1\"\nput a \"2\"\n\n\n", "txn", "-w", format);
            assertSameOutput("", "del", "k", "--prefix", "--prev-kv", "-w", format);
            assertSameOutput("", "del", "none", "-w", format);
        }
        assertSameOutput("", "compaction", "5");
        assertSameOutput("", "compaction", "5");
        assertSameOutput("", "compaction", "50000");
        assertSameOutput("", "get", "k1", "--rev", "4");
        assertSameOutput("", "put", "", "v");
    }

    // ctl.md §3
    @Test
    @Order(3)
    void leaseCommands_printTheSame() {
        for (String format : FORMATS) {
            String ours = grant(server);
            String theirs = grant(etcd);
            compare(
                    run(server, "", "put", "--lease", ours, "lk", "v", "-w", format),
                    run(etcd, "", "put", "--lease", theirs, "lk", "v", "-w", format));
            for (List<String> command : List.of(
                    List.of("timetolive"),
                    List.of("timetolive", "--keys"),
                    List.of("keep-alive", "--once"),
                    List.of("revoke"),
                    List.of("revoke"),
                    List.of("timetolive"))) {
                compare(run(server, "", lease(command, ours, format)), run(etcd, "", lease(command, theirs, format)));
            }
            assertSameOutput("", "lease", "list", "-w", format);
            assertSameOutput("", "get", "lk", "-w", format);
        }
    }

    // ctl.md §5
    @Test
    @Order(4)
    void clusterCommands_printTheSameShape() {
        for (String format : FORMATS) {
            assertSameOutput("", "endpoint", "hashkv", "-w", format);
            assertSameOutput("", "endpoint", "status", "-w", format);
            assertSameOutput("", "member", "list", "-w", format);
            assertSameOutput("", "endpoint", "health", "-w", format);
            assertSameOutput("", "alarm", "list", "-w", format);
        }
        assertSameOutput("", "alarm", "disarm");
        assertSameOutput("", "endpoint", "status", "-w", "table");
        assertSameOutput("", "check", "perf", "--load", "nonsense");
        assertSameOutput("", "defrag");
        assertSameOutput("", "lock", "job", "--", "echo", "held");
    }

    // ctl.md §2 watch
    @Test
    @Order(5)
    void watch_printsTheSameEvents() throws IOException {
        for (String format : List.of("simple", "json")) {
            String ours = watched(server, format);
            String theirs = watched(etcd, format);
            assertEquals(theirs, ours);
        }
        assertSameOutput("", "watch", "foo", "--rev", "2"); // compacted: exit code and text
    }

    @Test
    @Order(6)
    void makeMirror_copiesExistingAndNewKeys() throws IOException {
        run(server, "", "put", "from/1", "one");
        Process mirror = new ProcessBuilder(
                        args(server, "make-mirror", "--prefix", "from/", "--dest-prefix", "to/", server.endpoint()))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            awaitValue("to/1", "one");
            run(server, "", "put", "from/2", "two");
            awaitValue("to/2", "two");
        } finally {
            mirror.destroyForcibly();
        }
    }

    private static void awaitValue(String key, String value) {
        Await.until(
                key,
                () -> run(server, "", "get", key, "--print-value-only").out().equals(value + "\n"));
    }

    private static String watched(ServerProcess of, String format) throws IOException {
        Path output = SERVERS.newDirectory().resolve("watch.out");
        LogLines lines = LogLines.of(output);
        Process watch = new ProcessBuilder(args(of, "watch", "w", "--prefix", "--prev-kv", "-w", format))
                .redirectOutput(output.toFile())
                .start();
        try {
            Await.until("watch shows an event", () -> {
                run(of, "", "put", "w0", "again and again until the watch is there");
                return !lines.all().isEmpty();
            });
            run(of, "", "put", "w1", "one");
            run(of, "", "put", "w1", "two");
            run(of, "", "del", "w1");
            run(of, "", "put", "wz", "end");
            lines.await(format.equals("json") ? "\"d3o=\"" : "wz", Await.TIMEOUT);
            List<String> shown = lines.all();
            int from = 0;
            while (!shown.get(from).contains(format.equals("json") ? "\"dzE=\"" : "w1")) from++;
            return String.join("\n", shown.subList(from, shown.size()))
                    .replaceAll(
                            "\"(cluster_id|member_id|raft_term|revision|create_revision|mod_revision)\":\\d+", "$1");
        } finally {
            watch.destroyForcibly();
        }
    }

    private static String grant(ServerProcess of) {
        Matcher id = Pattern.compile("lease ([0-9a-f]{1,16}) granted with TTL\\(300s\\)\n")
                .matcher(run(of, "", "lease", "grant", "300").out());
        assertTrue(id.matches());
        return id.group(1);
    }

    private static String[] lease(List<String> command, String id, String format) {
        List<String> args = new ArrayList<>(command);
        args.add(0, "lease");
        args.addAll(List.of(id, "-w", format));
        return args.toArray(String[]::new);
    }

    /** Runs the command on both servers; output and exit code must match. */
    private static void assertSameOutput(String input, String... command) {
        compare(run(server, input, command), run(etcd, input, command));
    }

    private static void compare(Run ours, Run theirs) {
        assertEquals(theirs.normalised(), ours.normalised(), () -> ours + "\ninstead of\n" + theirs);
    }

    /**
     * The output for the server under test. etcd gets the same command, so that both stores stay at the same revision.
     */
    private static String out(String... command) {
        run(etcd, "", command);
        return run(server, "", command).out();
    }

    private static Run run(ServerProcess of, String input, String... command) {
        return new Run(List.of(command), of, ExternalCommand.run(args(of, command), Map.of(), input));
    }

    private static List<String> args(ServerProcess of, String... command) {
        List<String> args = new ArrayList<>(List.of(Etcd.binary("etcdctl"), "--endpoints", of.endpoint()));
        args.addAll(List.of(command));
        return args;
    }

    private record Run(List<String> command, ServerProcess of, ExternalCommand.Result result) {
        private static final String ID_FIELDS =
                "(?i)(\"(?:cluster_?id|member_?id|raft_?term|id|leader|lease|hash|compact_revision)\" ?: ?)-?\\d+";

        String out() {
            return result.out();
        }

        /**
         * The output without ids, ports, durations and values that a server may choose; of stderr only the error lines.
         */
        String normalised() {
            String text = (result.out() + errors())
                    .replaceAll("127\\.0\\.0\\.1:" + of.config().peerPort(), "PEER")
                    .replaceAll("127\\.0\\.0\\.1:" + of.config().clientPort(), "CLIENT")
                    .replaceAll(ID_FIELDS, "$1ID")
                    .replaceAll("\\b[0-9a-f]{13,16}\\b", "HEX")
                    .replaceAll("(remaining\\(|\"ttl\":|\"TTL\" : )(29[0-9]|300)", "$1LEFT")
                    .replaceAll("(?i)(took\"? ?[:=]? ?\"?)[0-9.]+[mµ]?s", "$1TIME");
            boolean status = command.contains("status");
            boolean hash = command.contains("hashkv");
            return "exit " + result.exitCode() + "\n"
                    + (status
                                    ? text.replaceAll("\\d+(\\.\\d+)*( [kMG]?B)?", "N")
                                            .replaceAll("[ |+─-]+", " ")
                                    : text)
                            .replaceAll(hash ? ", \\d+" : "\\z", hash ? ", HASH" : "");
        }

        private String errors() {
            StringBuilder errors = new StringBuilder();
            for (String line : result.err().split("\n", -1)) {
                if (line.startsWith("Error:") || line.startsWith("watch was canceled")) {
                    errors.append(line).append('\n');
                }
            }
            return errors.toString();
        }

        @Override
        public String toString() {
            return of.config().target() + " " + command + " -> " + result.exitCode() + "\n" + result.all();
        }
    }
}
