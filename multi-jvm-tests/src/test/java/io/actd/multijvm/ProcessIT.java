package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.util.concurrent.Futures;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.multijvm.server.SharedCluster;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.testkit.ExternalMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The exit codes, log lines and signals that scripts and supervisors rely on (operations.md §1, §5, §9). */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class ProcessIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster(ProcessIT::startWithoutConsole);

    @RegisterExtension
    final Servers servers = new Servers();

    private static Members<ServerProcess> startWithoutConsole(Servers owner) {
        boolean hasConsole = ServerUnderTest.underTest() == ServerUnderTest.ACTD;
        return new Members<>(List.of(hasConsole ? owner.start("--enable-console=false") : owner.start()));
    }

    // spec OP-30, OP-31, OP-89, MD-7: scripts wait for this line; from then on the member accepts connections
    @Test
    void readyLine_meansThatClientsAreServed() {
        Assumptions.assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd 3.4 has no such line");
        ServerProcess server = SHARED.members().member(0);
        server.log().await("ready to serve client requests", Await.TIMEOUT);
        server.log().await("published local member to cluster through raft", Await.TIMEOUT);
        server.put("k", "v");
    }

    @Test
    void disabledConsole_isNeitherServedNorLogged() {
        Assumptions.assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd has no console");
        ServerProcess server = SHARED.members().member(0);

        var page = ExternalCommand.run(List.of("curl", "-sS", server.config().clientUrl() + "/ui/"), Map.of(), "");

        assertTrue(page.out().contains("404 page not found"), page.all());
        assertTrue(server.log().find(line -> line.contains("/ui/")).isEmpty());
    }

    // spec OP-62, OP-83: an open watch does not keep a member from stopping
    @Test
    void startedAndStoppedAsBySystemd_notifiesExitsCleanlyAndKeepsData() throws Exception {
        ServerConfig config = servers.configure(ServerUnderTest.underTest());
        ServerProcess server = startAndAwaitNotification(config, "");
        server.put("k", "v");
        try (EtcdClient client = server.connect();
                var watch = client.watch()) {
            watch.createForAll(0);
            watch.stream().await(0);
            assertEquals(ServerUnderTest.underTest().terminatedStatus(), server.terminate());
            watch.stream().awaitClose();
        }
        server = startAndAwaitNotification(config, "@");
        assertEquals("v", server.get("k"));
        assertEquals(ServerUnderTest.underTest().terminatedStatus(), server.terminate());
        assertLogIsJsonWithoutErrors(server);
    }

    /**
     * Without NotifyAccess, systemd ignores the notifications of other processes than the main one (spec OP-121).
     *
     * @param socketPrefix {@code @} for a socket in the abstract namespace, empty for a file
     */
    private ServerProcess startAndAwaitNotification(ServerConfig config, String socketPrefix) {
        var directory = servers.newDirectory();
        var socket = socketPrefix + directory.resolve("notify");
        var script = """
                import signal, socket, struct, sys
                notices = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
                notices.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
                notices.bind(sys.argv[1].replace("@", "\\0"))
                print("listening", flush=True)
                text, [(_, _, sender)], _, _ = notices.recvmsg(4096, 64)
                print(text.decode(), "from", struct.unpack("iII", sender)[0], flush=True)
                signal.pause()
                """;
        try (var systemd =
                new ExternalMember(List.of("python3", "-c", script, socket), Map.of(), directory.resolve("log"))) {
            systemd.log().await("listening", Await.TIMEOUT);
            var server = servers.launch(config.withEnvironment(Map.of("NOTIFY_SOCKET", socket)));
            assertEquals("READY=1 from " + server.pid(), systemd.log().await("READY", Await.TIMEOUT));
            return server;
        }
    }

    // etcd#2277, spec OP-121: etcd's unit does not count the status 143 as a clean stop
    @Test
    void sigtermBeforeTheMemberIsReady_exitsCleanly() {
        var waiting = servers.launch(
                servers.configureCluster(ServerUnderTest.underTest(), 2).getFirst());
        waiting.log().await("Running: ", Await.TIMEOUT);
        assertEquals(ServerUnderTest.underTest().terminatedStatus(), waiting.terminate());
    }

    // spec OP-62
    @Test
    @Order(Integer.MAX_VALUE)
    void sigint_exitsWith130() {
        ServerProcess server = SHARED.members().member(0);
        server.signal("INT");
        assertEquals(130, server.awaitExit());
        SHARED.discard();
    }

    private static void assertLogIsJsonWithoutErrors(ServerProcess server) throws Exception {
        List<String> lines = server.log().all();
        assertFalse(lines.isEmpty());
        for (String line : lines) {
            JsonNode fields = new ObjectMapper().readTree(line);
            for (String field : List.of("level", "ts", "caller", "msg")) {
                assertTrue(fields.has(field), () -> field + " is missing in " + line);
            }
            assertNotEquals("error", fields.get("level").asText(), line);
        }
    }

    // spec requests.md table
    @Test
    void versionAndHelp_exitWith0() {
        ExternalCommand.Result version = run("--version");
        assertEquals(0, version.exitCode());
        List<String> lines = version.out().lines().toList();
        List<String> names = List.of("etcd Version: 3.", "Git SHA: ", "Go Version: ", "Go OS/Arch: ");
        for (int i = 0; i < names.size(); i++) assertTrue(lines.get(i).startsWith(names.get(i)), version.out());
        ExternalCommand.Result help = run("--help");
        assertEquals(0, help.exitCode());
        assertTrue(help.all().contains("--listen-client-urls"), help.all());
    }

    // spec requests.md table, OP-5. MainTest has the other kinds of invalid flags.
    @Test
    void invalidFlags_exitWithEtcdCodes() {
        ExternalCommand.Result unknown = run("--no-such-flag");
        assertEquals(2, unknown.exitCode());
        assertTrue(unknown.err().contains("no-such-flag"), unknown.all());

        List<String> args = new ArrayList<>(ServerUnderTest.underTest().command());
        args.addAll(List.of("--name", "x"));
        ExternalCommand.Result both = ExternalCommand.run(args, Map.of("ETCD_NAME", "y"), "");
        assertEquals(1, both.exitCode());
        assertTrue(both.all().contains("is shadowed by corresponding command-line flag"), both.all());
    }

    @Test
    void dataDirInUse_failsToStartWithoutHarmingOwner() {
        Assumptions.assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "etcd waits for the lock for ever");
        ServerProcess owner = SHARED.members().member(0);
        owner.put("k", "v");
        ServerConfig config = ServerConfig.onFreePorts(
                ServerUnderTest.underTest(), owner.config().dataDir());
        ServerProcess intruder = servers.launch(config);

        assertEquals(1, intruder.awaitExit());
        assertTrue(
                intruder.log().tail(20).contains(owner.config().dataDir().toString()),
                intruder.log().tail(20));
        owner.put("k", "w");
        assertEquals("w", owner.get("k"));
    }

    // R5 and the bounded-answer rule: a paused process responds correctly once it is resumed
    @Test
    void pausedProcess_servesAfterResume() {
        ServerProcess server = SHARED.members().member(0);
        server.put("k", "v");
        server.pause();
        try (EtcdClient client = server.connect()) {
            var late = client.send(
                    KVGrpc.getRangeMethod(),
                    RangeRequest.newBuilder().setKey(EtcdClient.bytes("k")).build());
            server.resume();
            assertEquals(1, Futures.getUnchecked(late).getCount());
        }
        server.put("k", "w");
    }

    private static ExternalCommand.Result run(String... flags) {
        List<String> args = new ArrayList<>(ServerUnderTest.underTest().command());
        args.addAll(List.of(flags));
        return ExternalCommand.run(args, Map.of(), "");
    }
}
