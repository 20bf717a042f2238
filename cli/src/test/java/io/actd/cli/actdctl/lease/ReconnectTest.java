package io.actd.cli.actdctl.lease;

import static io.actd.cli.actdctl.ScriptedServer.NO_LEADER;
import static io.actd.cli.actdctl.ScriptedServer.TOKEN;
import static io.actd.cli.actdctl.ScriptedServer.settings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.ScriptedServer;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Commands that run for a long time must outlast a cluster that has no leader for a while. */
class ReconnectTest {
    @RegisterExtension
    final ScriptedServer server = new ScriptedServer();

    @Test
    void keepAliveOfALockFails_isRetried() throws Exception {
        server.respond(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantResponse.newBuilder().setID(1).setTTL(600).build());
        var keepAlives = server.respond(
                LeaseGrpc.getLeaseKeepAliveMethod(), NO_LEADER, LeaseKeepAliveResponse.getDefaultInstance());
        try (var client = new RpcClient(settings(server.start(), ""));
                var session = new Session(client, 600, false)) {
            session.awaitEnd();
        }
        assertEquals(2, keepAlives.get());
    }

    @Test
    void keepAliveOfTheCommandFails_isRetried() throws Exception {
        var renewed = LeaseKeepAliveResponse.newBuilder().setID(1).setTTL(3).build();
        server.respond(
                LeaseGrpc.getLeaseKeepAliveMethod(), renewed, NO_LEADER, LeaseKeepAliveResponse.getDefaultInstance());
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
