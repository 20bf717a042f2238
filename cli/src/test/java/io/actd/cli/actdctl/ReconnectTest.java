package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.backup.tool.BackupRecorder;
import io.actd.cli.actdctl.lease.Session;
import io.actd.extensions.backup.tool.BackupDestination;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ReadLogResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands that run for a long time must outlast a cluster that has no leader for a while. */
class ReconnectTest {
    private static final Status NO_LEADER = Status.UNAVAILABLE.withDescription(EtcdError.NO_LEADER.text());
    private static final AuthenticateResponse TOKEN =
            AuthenticateResponse.newBuilder().setToken("t").build();

    private final NettyServerBuilder builder = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0));
    private final Map<String, ServerServiceDefinition.Builder> services = new HashMap<>();
    private Server server;

    /** Serves one response or status for each call, and repeats the last. Returns the number of calls. */
    @SuppressWarnings("unchecked")
    private <Q, R> AtomicInteger respond(MethodDescriptor<Q, R> method, Object... responses) {
        var calls = new AtomicInteger();
        services.computeIfAbsent(method.getServiceName(), ServerServiceDefinition::builder)
                .addMethod(method, (call, headers) -> {
                    var next = responses[Math.min(calls.getAndIncrement(), responses.length - 1)];
                    call.sendHeaders(new Metadata());
                    if (!(next instanceof Status)) call.sendMessage((R) next);
                    call.close(next instanceof Status status ? status : Status.OK, new Metadata());
                    return new ServerCall.Listener<>() {};
                });
        return calls;
    }

    private String start() throws IOException {
        services.values().forEach(service -> builder.addService(service.build()));
        server = builder.build().start();
        return "http://127.0.0.1:" + server.getPort();
    }

    private static RpcClient.Settings settings(String endpoint, String user) {
        var timeout = Duration.ofSeconds(60);
        return new RpcClient.Settings(
                List.of(URI.create(endpoint)),
                new TlsOptions(null, null, null, false),
                timeout,
                timeout,
                user,
                "secret",
                "");
    }

    @AfterEach
    void stop() {
        server.shutdownNow();
    }

    @Test
    void keepAliveOfALockFails_isRetried() throws Exception {
        respond(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantResponse.newBuilder().setID(1).setTTL(600).build());
        var keepAlives =
                respond(LeaseGrpc.getLeaseKeepAliveMethod(), NO_LEADER, LeaseKeepAliveResponse.getDefaultInstance());
        try (var client = new RpcClient(settings(start(), ""));
                var session = new Session(client, 600, false)) {
            session.awaitEnd();
        }
        assertEquals(2, keepAlives.get());
    }

    @Test
    void keepAliveOfTheCommandFails_isRetried() throws Exception {
        var renewed = LeaseKeepAliveResponse.newBuilder().setID(1).setTTL(3).build();
        respond(LeaseGrpc.getLeaseKeepAliveMethod(), renewed, NO_LEADER, LeaseKeepAliveResponse.getDefaultInstance());
        var result = new ActdctlRunner(start()).run("lease", "keep-alive", "1");
        assertEquals(0, result.exitCode(), result.err());
        assertEquals(
                "lease 0000000000000001 keepalived with TTL(3)\nlease 0000000000000001 expired or revoked.\n",
                result.out());
    }

    @Test
    void loginOfAResumingWatchFails_isRetried() throws Exception {
        respond(AuthGrpc.getAuthenticateMethod(), TOKEN, NO_LEADER, TOKEN);
        respond(
                WatchGrpc.getWatchMethod(),
                WatchResponse.newBuilder().setCreated(true).build(),
                WatchResponse.newBuilder()
                        .setCanceled(true)
                        .setCancelReason("resumed")
                        .build());
        var result = new ActdctlRunner(start()).run("--user=ann:secret", "watch", "k");
        assertTrue(result.err().contains("watch was canceled (resumed)"), result.err());
    }

    @Test
    void loginOfARunningBackupFails_isRetried(@TempDir Path directory) throws Exception {
        respond(AuthGrpc.getAuthenticateMethod(), TOKEN, NO_LEADER);
        respond(KVGrpc.getRangeMethod(), RangeResponse.getDefaultInstance());
        respond(ExtensionGrpc.getReadLogMethod(), ReadLogResponse.getDefaultInstance(), Status.UNAVAILABLE);
        var recorder = new AtomicReference<BackupRecorder>();
        recorder.set(new BackupRecorder(
                settings(start(), "root"), new BackupDestination.Local(directory, null), Duration.ZERO, line -> {
                    if (line.equals(NO_LEADER.getDescription() + "; retrying")) {
                        recorder.get().stop();
                    }
                }));
        assertDoesNotThrow(recorder.get()::run);
    }
}
