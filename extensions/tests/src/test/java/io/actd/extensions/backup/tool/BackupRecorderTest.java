package io.actd.extensions.backup.tool;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static io.actd.cli.actdctl.ScriptedServer.NO_LEADER;
import static io.actd.cli.actdctl.ScriptedServer.TOKEN;
import static io.actd.cli.actdctl.ScriptedServer.settings;
import io.actd.cli.actdctl.ScriptedServer;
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

class BackupRecorderTest {
    @RegisterExtension
    final ScriptedServer server = new ScriptedServer();

    @Test
    void loginOfARunningBackupFails_isRetried(@TempDir Path directory) throws Exception {
        server.respond(AuthGrpc.getAuthenticateMethod(), TOKEN, NO_LEADER);
        server.respond(KVGrpc.getRangeMethod(), RangeResponse.getDefaultInstance());
        server.respond(ExtensionGrpc.getReadLogMethod(), ReadLogResponse.getDefaultInstance(), Status.UNAVAILABLE);
        var recorder = new AtomicReference<BackupRecorder>();
        recorder.set(new BackupRecorder(
                settings(server.start(), "root"), new BackupDestination.Local(directory, null), Duration.ZERO, line -> {
                    if (line.equals(NO_LEADER.getDescription() + "; retrying")) {
                        recorder.get().stop();
                    }
                }));
        assertDoesNotThrow(recorder.get()::run);
    }
}
