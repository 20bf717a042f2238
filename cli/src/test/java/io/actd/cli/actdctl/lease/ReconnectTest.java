package io.actd.cli.actdctl.lease;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static io.actd.cli.actdctl.ScriptedServer.NO_LEADER;
import static io.actd.cli.actdctl.ScriptedServer.TOKEN;
import static io.actd.cli.actdctl.ScriptedServer.settings;
import io.actd.cli.actdctl.ScriptedServer;
import io.actd.cli.actdctl.ActdctlRunner;
import org.junit.jupiter.api.extension.RegisterExtension;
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
    @RegisterExtension
    final ScriptedServer server = new ScriptedServer();

    @Test
    void keepAliveOfALockFails_isRetried() throws Exception {
        server.respond(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantResponse.newBuilder().setID(1).setTTL(600).build());
        var keepAlives =
                server.respond(LeaseGrpc.getLeaseKeepAliveMethod(), NO_LEADER, LeaseKeepAliveResponse.getDefaultInstance());
        try (var client = new RpcClient(settings(server.start(), ""));
                var session = new Session(client, 600, false)) {
            session.awaitEnd();
        }
        assertEquals(2, keepAlives.get());
    }

    @Test
    void keepAliveOfTheCommandFails_isRetried() throws Exception {
        var renewed = LeaseKeepAliveResponse.newBuilder().setID(1).setTTL(3).build();
        server.respond(LeaseGrpc.getLeaseKeepAliveMethod(), renewed, NO_LEADER, LeaseKeepAliveResponse.getDefaultInstance());
        var result = new ActdctlRunner(server.start()).run("lease", "keep-alive", "1");
        assertEquals(0, result.exitCode(), result.err());
        assertEquals(
                "lease 0000000000000001 keepalived with TTL(3)\nlease 0000000000000001 expired or revoked.\n",
                result.out());
    }

    @Test
    void loginOfAResumingWatchFails_isRetried() throws Exception {
        server.respond(AuthGrpc.getAuthenticateMethod(), TOKEN, NO_LEADER, TOKEN);
        server.respond(
                WatchGrpc.getWatchMethod(),
                WatchResponse.newBuilder().setCreated(true).build(),
                WatchResponse.newBuilder()
                        .setCanceled(true)
                        .setCancelReason("resumed")
                        .build());
        var result = new ActdctlRunner(server.start()).run("--user=ann:secret", "watch", "k");
        assertTrue(result.err().contains("watch was canceled (resumed)"), result.err());
    }
}
