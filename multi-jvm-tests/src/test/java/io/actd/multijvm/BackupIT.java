package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code actdctl backup run} as a separate process and kills it together with the server. */
@Tag("slow")
class BackupIT {
    private static final int WRITES = TestSize.of(300, 2_000);

    @RegisterExtension
    final Servers servers = new Servers();

    private static String tool(Object... args) {
        var line = new ArrayList<>(List.of("../bin/actdctl", "backup"));
        Stream.of(args).map(Object::toString).forEach(line::add);
        var result = ExternalCommand.run(line, Map.of(), "");
        assertEquals(0, result.exitCode(), () -> line + ": " + result.all());
        return result.out();
    }

    private static Process save(ServerProcess member, Path backup) throws Exception {
        var args = List.of("../bin/actdctl", "--endpoints", member.endpoint(), "backup", "run", backup.toString());
        return new ProcessBuilder(args)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** The newest revision that can be restored from the backup. */
    static Optional<Long> saved(Path backup) {
        var result = ExternalCommand.run(
                List.of("../bin/actdctl", "backup", "list", backup.toString(), "-w", "json"), Map.of(), "");
        var last = Pattern.compile("\"lastRevision\":(\\d+)").matcher(result.out());
        return last.find() ? Optional.of(Long.parseLong(last.group(1))) : Optional.empty();
    }

    /** Returns the last revision. */
    private static long write(ServerProcess member, int count) {
        try (var client = member.connect()) {
            long revision = 0;
            for (int i = 0; i < count; i++) {
                revision = client.put("key" + i % 100, "value " + i).getHeader().getRevision();
            }
            return revision;
        }
    }

    @Test
    void serverAndBackupKilled_savedRevisionIsRestorable() throws Exception {
        var member = servers.start();
        var backup = servers.newDirectory().resolve("backup");
        write(member, 10);
        var saving = save(member, backup);
        try {
            // The later writes must be restored from change files, and not from the first snapshot.
            Await.pollSlowly("the backup has a snapshot", () -> saved(backup));
            long written = write(member, WRITES);
            Await.pollSlowly(
                    "the backup has revision " + written, () -> saved(backup).filter(revision -> revision >= written));
            List<?> keyValues;
            try (var client = member.connect()) {
                keyValues = client.all(written).getKvsList();
            }
            write(member, WRITES);
            saving.destroyForcibly();
            member.kill9();

            assertTrue(tool("verify", backup).contains("; 1 replayed hashes match"));
            var config = servers.configure(member.config().target());
            tool(
                    "restore",
                    backup,
                    "--at",
                    written,
                    "--data-dir",
                    config.dataDir(),
                    "--initial-cluster",
                    "default=" + config.peerUrl(),
                    "--initial-advertise-peer-urls",
                    config.peerUrl());
            try (var client = servers.launch(config).awaitReady().connect()) {
                var restored = client.all(0);
                assertEquals(keyValues, restored.getKvsList());
                assertTrue(restored.getHeader().getRevision() > written + WRITES);
                assertEquals(keyValues, client.all(written).getKvsList());
            }
        } finally {
            saving.destroyForcibly();
        }
    }
}
