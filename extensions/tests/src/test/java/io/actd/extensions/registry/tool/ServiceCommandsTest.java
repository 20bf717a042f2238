package io.actd.extensions.registry.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.ActdctlRunner.Result;
import io.actd.cli.actdctl.TestServer;
import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The checks probe the member's own client port. */
class ServiceCommandsTest {
    private static Actd member;
    private static ActdctlRunner tool;
    private static String address;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", TestServer.peerUrl());
        flags.put("health-check-networks", "127.0.0.1/32");
        flags.put("bcrypt-cost", "4");
        member = Actd.start(flags);
        tool = new ActdctlRunner(member.clientUrls().getFirst());
        address = member.clientUrls().getFirst().replace("http://", "");
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @Test
    void instanceWithoutACheck_isListedUntilDeregistered() {
        assertEquals(new Result(0, "Registered plain/a:1\n", ""), run("service register plain a:1"));
        assertEquals(
                "{\"Op\":0,\"Addr\":\"a:1\",\"Metadata\":null}\n",
                run("get /services/plain/a:1 --print-value-only").out());
        assertEquals("""
                ┌─────────┬─────────┬───────┬───────────┬───────┬────────┐
                │ SERVICE │ ADDRESS │ CHECK │  STATUS   │ SINCE │ OUTPUT │
                ├─────────┼─────────┼───────┼───────────┼───────┼────────┤
                │   plain │     a:1 │       │ unchecked │       │        │
                └─────────┴─────────┴───────┴───────────┴───────┴────────┘
                """, run("service list plain").out());
        assertEquals(new Result(0, "Deregistered plain/a:1\n", ""), run("service deregister plain a:1"));
        assertEquals(
                new Result(1, "", "Error: instance plain/a:1 is not registered\n"),
                run("service deregister plain a:1"));
    }

    @Test
    void instanceWithAnotherId_isListedAndDeregisteredByItsAddress() {
        run("put /services/go/node1 {\"Addr\":\"a:1\"}");
        run("put /services/go/node2 {}");
        assertTrue(list("go").contains("\"address\":\"a:1\",\"published\":true"));
        assertEquals(0, run("service deregister go a:1").exitCode());
        assertEquals(
                "[{'service':'go','address':'node2','published':false,'status':'invalid','output':'the value has no Addr'}]\n",
                list("go").replace('"', '\''));
    }

    @Test
    void ttl_attachesTheInstanceToALease() {
        var lease = run("service register brief a:1 --ttl 1m").out().replaceAll("(?s).* with lease (\\w+)\n", "$1");
        assertTrue(list("brief").contains("\"lease\":\"" + lease + "\""));
        run("lease revoke " + lease);
        assertEquals("[]\n", list("brief"));
    }

    @ParameterizedTest
    @CsvSource({
        "--http /livez, http, HTTP status 200",
        "--http http://ADDRESS/livez --interval 2s --failure-threshold 2, http, HTTP status 200",
        "--tcp --target ADDRESS --timeout 20s --success-threshold 2, tcp, TCP connection accepted",
        "--grpc, grpc, gRPC health status SERVING"
    })
    void passingCheck_publishesTheInstanceUntilDeregistered(String flags, String type, String output) {
        assertEquals(0, run("service register web ADDRESS " + flags).exitCode());
        assertEquals(
                ("[{'service':'web','address':'%s','published':true,'status':'passing','check':'%s','output':'%s','since':0}]\n")
                        .formatted(address, type, output)
                        .replace('\'', '"'),
                awaitListed("web", "\"published\":true,\"status\":\"passing\"")
                        .replaceAll("\"since\":\\d+", "\"since\":0"));
        run("service deregister web ADDRESS");
        assertEquals("[]\n", list("web"));
    }

    @Test
    void registrationWithoutACheck_replacesOneWithACheck() {
        run("service register far 10.0.0.7:80 --tcp");
        assertTrue(awaitListed("far", "10.0.0.7 is outside").contains("\"published\":false,\"status\":\"critical\""));
        run("service register far 10.0.0.7:80");
        assertTrue(list("far").contains("\"published\":true,\"status\":\"unchecked\""));
    }

    @Test
    void userWhoMayWriteOnlyChecks_registersAndDeregisters() {
        run("user add root:p");
        run("user add app:p");
        run("role add app");
        run("role grant-permission app write /health/checks/own/ --prefix");
        run("role grant-permission app read /services/own/ --prefix");
        run("user grant-role app app");
        run("auth enable");
        try {
            assertEquals(
                    0, run("--user app:p service register own ADDRESS --tcp").exitCode());
            awaitListed("own --user app:p", "\"published\":true,\"status\":\"unknown\"");
            assertEquals(0, run("--user app:p service deregister own ADDRESS").exitCode());
            awaitListed("own --user app:p", "[]");
            assertEquals(
                    1, run("--user app:p service register other ADDRESS --tcp").exitCode());
        } finally {
            run("--user root:p auth disable");
        }
    }

    @Test
    @Tag("slow")
    void checksAreOff_registerAndListWarn(@TempDir Path dir) throws Exception {
        try (var other = TestServer.start(dir.resolve("data"))) {
            var off = new ActdctlRunner(other.clientUrls().getFirst());
            assertTrue(off.run("service", "register", "web", address, "--tcp")
                    .err()
                    .contains("--health-check-networks"));
            var list = off.run("service", "list");
            assertTrue(list.out().contains(" pending "), list.out());
            assertTrue(list.err().contains("--health-check-networks"), list.err());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bad a                                 | "a" is not HOST:PORT
            bad/x a:1                             | a service name consists of
            bad a:1 --tcp --grpc                  | --http, --tcp and --grpc exclude each other
            bad a:1 --interval 5s                 | the flags of a check need --http, --tcp or --grpc
            bad a:1 --tcp --header a:b            | --header needs --http
            bad a:1 --http / --header a           | --header takes NAME:VALUE
            bad a:1 --tcp --tls-server-name a     | TLS needs --http or --grpc
            bad a:1 --http health                 | --http takes a path
            bad a:1 --tcp --interval 10ms         | --interval must be from 1s to 24h
            bad a:1 --tcp --failure-threshold 0   | --failure-threshold must be from 1 to 100
            """)
    void badArguments_registerNothing(String arguments, String error) {
        var result = run("service register " + arguments);
        assertTrue(result.err().startsWith("Error: " + error), result.err());
        assertEquals("[]\n", list("bad"));
    }

    @Test
    void headersAndServerName_areStoredButNotListed() {
        run("service register named ADDRESS --http / --header Host:a:1 --header X-Token:secret,b --tls-server-name a");

        var stored = run("get /health/checks/named/ --prefix").out().replace('"', '\'');
        assertTrue(
                stored.contains("'headers':{'Host':'a:1','X-Token':'secret,b'},'tls':true,'tls_server_name':'a'"),
                stored);
        assertFalse(list("named").contains("secret"));
        run("service deregister named ADDRESS");
    }

    private static String awaitListed(String name, String text) {
        return Polling.await(text, Duration.ofSeconds(30), Duration.ofMillis(50), () -> Optional.of(list(name))
                .filter(json -> json.contains(text)));
    }

    private static String list(String name) {
        return run("service list -w json " + name).out();
    }

    private static Result run(String line) {
        return tool.run(line.replace("ADDRESS", address).split(" "));
    }
}
