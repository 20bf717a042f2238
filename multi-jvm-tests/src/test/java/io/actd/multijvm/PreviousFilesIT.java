package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.PreviousBuild;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * This build continues the data directory and the backup of the previous release, also with that release's tool.
 * {@code EveryReleaseTest} opens the files of each release.
 */
@Tag("slow")
class PreviousFilesIT {
    private static final String ACTDCTL = "../bin/actdctl";

    /** Each listing of the backup starts a JVM. */
    private static final Duration LIST_INTERVAL = Duration.ofMillis(1500);

    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static ServerConfig killed;
    private static Path backup;
    private static String requestId;
    private static long firstRevision;
    private static List<KeyValue> keyValues;

    @BeforeAll
    static void runPreviousRelease() throws Exception {
        var member = SERVERS.start(ServerUnderTest.PREVIOUS_ACTD);
        var tool = previousActdctl();
        backup = SERVERS.newDirectory().resolve("backup");
        requestId = System.currentTimeMillis() + "-once";
        try (var client = member.connect()) {
            member.log().await("set initial cluster version", Await.TIMEOUT);
            firstRevision = putOnce(client);
            var quota =
                    Quota.newBuilder().setPrefix(EtcdClient.bytes("limited/")).setMaxKeys(1);
            client.call(
                    ExtensionGrpc.getQuotaSetMethod(),
                    QuotaSetRequest.newBuilder().setQuota(quota).build());
            client.put("deleted", "v");
            try (var saving = runBackup(tool, member)) {
                awaitSaved(client.all(0).getHeader().getRevision());
                client.put("limited/large", "v".repeat(100_000));
                awaitSaved(client.delete("deleted").getHeader().getRevision());
                saving.kill9();
            }
            keyValues = client.all(0).getKvsList();
        }
        member.kill9();
        killed = member.config();
    }

    @Test
    void dataDirectoryAndBackup_areContinuedAndRestored() {
        try (var member = SERVERS.launch(killed.as(ServerUnderTest.ACTD)).awaitReady();
                var client = member.connect()) {
            assertHasEverything(client);
            for (var tool : List.of(previousActdctl(), ACTDCTL)) {
                try (var saving = runBackup(tool, member)) {
                    client.put("deleted", tool);
                    // This reads the first series, so it also shows that the tool has not begun another one.
                    awaitSaved(client.delete("deleted").getHeader().getRevision());
                    saving.kill9();
                }
            }
        }
        run(ACTDCTL, "backup", "verify", backup.toString());
        assertHasEverything(restoreBackup());
    }

    private static String previousActdctl() {
        return PreviousBuild.home() + "/bin/actdctl";
    }

    private static ExternalMember runBackup(String tool, ServerProcess member) {
        var command = List.of(
                tool,
                "--endpoints=" + member.endpoint(),
                "--dial-timeout=60s",
                "--command-timeout=60s",
                "backup",
                "run",
                backup.toString());
        return new ExternalMember(command, Map.of(), backup.resolveSibling("log"));
    }

    private static void assertHasEverything(ServerConfig config) {
        try (var member = SERVERS.launch(config).awaitReady();
                var client = member.connect()) {
            assertHasEverything(client);
        }
    }

    private static void assertHasEverything(EtcdClient client) {
        assertEquals(firstRevision, putOnce(client));
        assertEquals(keyValues, client.all(0).getKvsList());
        assertEquals(
                3600,
                client.keepAliveOnce(client.get("once").getKvs(0).getLease()).getTTL());
        var error = assertThrows(StatusRuntimeException.class, () -> client.put("limited/other", "v"))
                .toString();
        assertTrue(error.contains("is limited to 1 key"), error);
    }

    /** Returns the revision of a put with a TTL and a request ID. */
    private static long putOnce(EtcdClient client) {
        var headers = new Metadata();
        headers.put(Metadata.Key.of(RequestId.HEADER, Metadata.ASCII_STRING_MARSHALLER), requestId);
        headers.put(Metadata.Key.of("actd-ttl", Metadata.ASCII_STRING_MARSHALLER), "3600");
        var put = PutRequest.newBuilder().setKey(EtcdClient.bytes("once")).build();
        return client.call(KVGrpc.getPutMethod(), put, headers).getHeader().getRevision();
    }

    private static void awaitSaved(long revision) {
        Polling.await("the backup has revision " + revision, Await.TIMEOUT, LIST_INTERVAL, () -> saved().filter(
                        saved -> saved >= revision));
    }

    /** The newest revision that can be restored from the backup. */
    private static Optional<Long> saved() {
        var command = List.of(ACTDCTL, "backup", "list", backup.toString(), "-w", "json");
        var result = ExternalCommand.run(command, Map.of(), "");
        var last = Pattern.compile("\"lastRevision\":(\\d+)").matcher(result.out());
        return last.find() ? Optional.of(Long.parseLong(last.group(1))) : Optional.empty();
    }

    private static ServerConfig restoreBackup() {
        var config = SERVERS.configure(ServerUnderTest.ACTD);
        run(
                "../bin/actdutl",
                "backup",
                "restore",
                backup.toString(),
                "--data-dir=" + config.dataDir(),
                "--initial-cluster=default=" + config.peerUrl(),
                "--initial-advertise-peer-urls=" + config.peerUrl());
        return config;
    }

    private static void run(String... command) {
        var result = ExternalCommand.run(List.of(command), Map.of(), "");
        assertEquals(0, result.exitCode(), result::all);
    }
}
