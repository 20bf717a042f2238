package io.actd.extensions.backup.tool;

import static io.actd.cli.actdctl.ScriptedServer.NO_LEADER;
import static io.actd.cli.actdctl.ScriptedServer.TOKEN;
import static io.actd.cli.actdctl.ScriptedServer.settings;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.actd.cli.actdctl.ScriptedServer;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ReadLogResponse;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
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
