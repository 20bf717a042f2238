package io.actd.cli.actdctl;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner.Result;
import io.actd.node.Actd;
import io.actd.testkit.Etcd;
import io.actd.testkit.TestSize;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Command lines, variables and input as people type and save them. */
class CommandLinesTest {
    private static final List<String> KEYS =
            List.of("a", "ab", "@a", "watch", "get", "${a}", "a=b", "a b", "-a", "-wa");

    @TempDir
    static Path dir;

    private static Actd member;
    private static String peerUrl;
    private static ActdctlRunner actdctl;

    @BeforeAll
    static void start() throws Exception {
        peerUrl = TestServer.peerUrl();
        member = TestServer.start(dir.resolve("member"), "http://127.0.0.1:0", peerUrl);
        actdctl = new ActdctlRunner(member.clientUrls().getFirst());
        for (var key : KEYS) assertEquals("OK\n", out(actdctl.run("put", "--", key, key)));
        out(actdctl.run("role", "add", "r"));
        out(actdctl.run("user", "add", "u:p"));
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static String out(Result result) {
        assertEquals(0, result.exitCode(), result::toString);
        return result.out();
    }

    private static void assertRefused(String cause, Result result) {
        assertNotEquals(0, result.exitCode());
        assertTrue(result.err().contains(cause), result::toString);
    }

    /** One random way to write a command that changes nothing. */
    private static final class Line {
        final List<String> words = new ArrayList<>();
        final Map<String, String> variables = new TreeMap<>();
        private final List<List<String>> parts = new ArrayList<>();
        private final Random random;

        Line(Random random) {
            this.random = random;
            var command =
                    any("get", "get", "get", "g", "ge", "member list", "mem l", "u l", "role get r", "al l", "bogus");
            for (var name : command.split(" ")) parts.add(List.of(name));
            boolean isGet = command.startsWith("g");
            var key = KEYS.get(random.nextInt(KEYS.size()));
            boolean afterDashes = key.startsWith("-") || random.nextInt(4) == 0;
            if (isGet && !afterDashes) parts.add(List.of(key));
            addGlobalFlags();
            while (isGet && random.nextInt(3) > 0) {
                if (random.nextBoolean()) addSwitch(any("--prefix", "--keys-only"));
                else if (random.nextBoolean()) addFlag("--limit", any("1", "2", "0x1", "1_0", "one"));
                else addFlag("--consistency", any("l", "s"));
            }
            parts.forEach(words::addAll);
            if (isGet && afterDashes) words.addAll(List.of("--", key));
        }

        private void addGlobalFlags() {
            var port = member.clientUrls().getFirst().replaceFirst(".*:", ":");
            var endpoint = any("127.0.0.1", "", "localhost", "http://127.0.0.1") + port;
            addGlobal("--endpoints", endpoint + any("", "," + endpoint));
            addGlobal("--command-timeout", any("60s", "1m"));
            if (random.nextBoolean()) addFlag(any("-w", "--write-out"), "simple");
            if (random.nextBoolean()) addFlag(any("-w", "--write-out"), any("simple", "protobuf"));
            if (random.nextInt(3) == 0) addGlobal("--hex", any("1", "0", "true", "F"));
            if (random.nextInt(3) == 0) addGlobal(any("--cacert", "--password", "--discovery-srv"), "");
            if (random.nextInt(3) == 0) addGlobal("--keepalive-time", "1s");
            if (random.nextInt(3) == 0) variables.put(any("ETCDCTL_API", "ETCDCTL_PREFIX", "ETCDCTL_LIMIT"), "3");
            if (random.nextInt(4) == 0) addFlag("--auth-jwt-token", any("-wx", "-d", "get", "--hex", "@a"));
        }

        private void addGlobal(String flag, String value) {
            var variable = "ETCDCTL_" + flag.substring(2).replace('-', '_').toUpperCase(Locale.ROOT);
            if (random.nextBoolean()) variables.put(variable, value);
            else insert(flag + "=" + value);
        }

        private void addSwitch(String flag) {
            // Without a value, it would take the next word for one if the command has not been named yet.
            if (random.nextBoolean()) parts.add(List.of(flag));
            else insert(flag + "=" + any("1", "0", "t", "false", "True", "yes"));
        }

        private void addFlag(String flag, String value) {
            if (random.nextBoolean()) insert(flag, value);
            else insert(flag + (flag.length() == 2 ? any("", "=") : "=") + value);
        }

        private void insert(String... part) {
            parts.add(random.nextInt(parts.size() + 1), List.of(part));
        }

        private String any(String... choices) {
            return choices[random.nextInt(choices.length)];
        }
    }

    @Test
    @Tag("slow")
    void generatedLines_haveTheResultsOfEtcdctl() throws Exception {
        var etcdctl = Etcd.binary("etcdctl");
        var random = new Random(1);
        int lines = TestSize.of(80, 400);
        int accepted = 0;
        for (int i = 0; i < lines; i++) {
            var line = new Line(random);
            var builder = new ProcessBuilder(etcdctl).redirectError(ProcessBuilder.Redirect.DISCARD);
            builder.command().addAll(line.words);
            builder.environment().clear();
            builder.environment().putAll(line.variables);
            var process = builder.start();
            var expected = new String(process.getInputStream().readAllBytes(), UTF_8);
            var actual =
                    actdctl.runWith(line.variables, InputStream.nullInputStream(), line.words.toArray(String[]::new));

            var message = line.variables + " " + line.words + " " + actual;
            assertEquals(process.waitFor(), actual.exitCode(), message);
            if (actual.exitCode() != 0) continue;
            assertEquals(expected, actual.out(), message);
            accepted++;
        }
        assertTrue(accepted > lines / 2, "only " + accepted + " lines were valid");
    }

    @Test
    void wordWithAnAtInATxn_isNoFileName() throws Exception {
        var word = "@" + Files.writeString(dir.resolve("options"), "a --prefix");
        assertEquals("SUCCESS\n\n0\n\nOK\n", out(actdctl.runWith("\ndel " + word + "\nput x @@y\n\n\n", "txn")));
        assertEquals("x\n@@y\n", out(actdctl.run("get", "x")));
    }

    @Test
    void txnFromAWindowsEditor_runsOrNamesItsEncoding() {
        var txn = "value(\"a\") = \"a\"\r\n\r\nget a\r\n\r\n\r\n";
        assertEquals("SUCCESS\n\na\na\n", out(actdctl.runWith("\uFEFF" + txn, "txn")));
        assertRefused("UTF-16", actdctl.runWith(new ByteArrayInputStream(txn.getBytes(UTF_16)), "txn"));
    }

    @Test
    void wordWatchAfterDashes_reachesTheCommandOfALock() throws Exception {
        var file = dir.resolve("words");
        out(actdctl.run("lock", "l", "--", "sh", "-c", "echo \"$1\" >\"$0\"", file.toString(), "watch"));
        assertEquals("watch\n", Files.readString(file));
    }

    @Test
    void valueThatBeginsLikeHelp_isAnErrorAndNoHelp() {
        assertRefused("unknown flag", actdctl.run("put", "k", "-hello"));
    }

    @Test
    void abbreviatedGrants_work() {
        assertEquals("Role r is granted to user u\n", out(actdctl.run("user", "grant", "u", "r")));
        assertEquals("Role r updated\n", out(actdctl.run("role", "grant", "r", "read", "a")));
    }

    @Test
    void variable_isTakenLiterallyWithoutItsCarriageReturn() {
        var variables = actdctl.environment();
        variables.put("ETCDCTL_CACERT", "${user.name}$$\r");
        assertRefused(
                "open ${user.name}$$: no such", actdctl.runWith(variables, InputStream.nullInputStream(), "get", "a"));
        assertRefused("ETCDCTL_ENDPOINTS", actdctl.run("--endpoints=localhost:1", "get", "a"));
    }

    @Test
    void invalidVariable_isNamed() {
        var variables = actdctl.environment();
        variables.put("ETCDCTL_DIAL_TIMEOUT", "5");
        assertRefused("ETCDCTL_DIAL_TIMEOUT", actdctl.runWith(variables, InputStream.nullInputStream(), "get", "a"));
    }

    @Test
    void newPassword_neverGetsAMarkOrALineEnd() throws Exception {
        assertRefused("carriage return", actdctl.run("user", "add", "v:secret\r"));
        assertRefused("byte order mark", actdctl.run("user", "add", "v", "--new-user-password=\uFEFFsecret"));
        assertRefused("no input", actdctl.run("user", "add", "v", "--interactive=false"));

        try (var other = TestServer.start(dir.resolve("other"))) {
            var tool = new ActdctlRunner(other.clientUrls().getFirst());
            out(tool.runWith(new ByteArrayInputStream("sécret\r\nsécret\r\n".getBytes(UTF_16)), "user", "add", "root"));
            out(tool.run("auth", "enable"));
            assertEquals("root\n", out(tool.run("user", "list", "--user=root:sécret")));
            assertEquals("root\n", out(tool.runWith("\uFEFFsécret\r\n", "user", "list", "--user=root")));
        }
    }

    @Test
    void peerPort_isNamedAsTheCause() {
        assertRefused("peer port", new ActdctlRunner(peerUrl).run("get", "a", "--dial-timeout=0s"));
    }
}
