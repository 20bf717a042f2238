package io.actd.extensions.backup.tool;

import static io.actd.cli.actdutl.ActdutlRunner.actdutl;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.extensions.backup.files.BackupDirectory;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.ForgedChanges;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup that has watch events instead of a log. Its snapshot has revision 1. */
class EventBackupTest {
    @TempDir
    Path directory;

    private Path backup;
    private WatchResponse created;

    @BeforeEach
    void saveSnapshot() throws Exception {
        backup = directory.resolve("backup");
        try (var member = TestServer.start(directory.resolve("data"));
                var saving = new ContinuousBackup(member.clientUrls().getFirst(), "", backup)) {
            saving.awaitSaved();
            var response = WatchResponse.newBuilder().setCreated(true);
            try (var saved = saving.series().readLast()) {
                response.getHeaderBuilder().setClusterId(saved.clusterId());
            }
            created = response.build();
        }
    }

    private WatchResponse puts(long revision, boolean fragment, String... keys) {
        var response = created.toBuilder().setCreated(false).setFragment(fragment);
        for (var key : keys) {
            var kv = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(revision);
            response.addEvents(Event.newBuilder().setKv(kv));
        }
        return response.build();
    }

    private String restore() {
        return actdutl("backup", "restore", backup, "--data-dir", directory.resolve("new"), "--bump-revision=0");
    }

    @Test
    void watchBreaksWithinARevision_eachWriteIsRestoredOnce() throws Exception {
        ForgedChanges.replaceAll(
                backup,
                created,
                puts(2, true, "a"),
                created,
                puts(2, true, "a", "b"),
                puts(2, false, "c"),
                puts(3, true, "incomplete"));

        var output = restore();
        assertTrue(output.startsWith("0 ") && output.contains("has only the changes of keys"), output);
        try (var member = TestServer.start(directory.resolve("new"))) {
            var keys = new ActdctlRunner(member.clientUrls().getFirst())
                    .run("get", "", "--prefix", "-w", "json")
                    .out();
            assertEquals(3, keys.split("\"mod_revision\":2,\"version\":1", -1).length - 1, keys);
            assertTrue(keys.contains("\"count\":3"), keys);
        }
    }

    @Test
    void revisionIsMissing_restoreFails() throws Exception {
        ForgedChanges.replaceAll(backup, created, puts(2, false, "a"), puts(4, false, "b"));

        var output = restore();
        assertTrue(output.startsWith("1 ") && output.contains("from revision 3 on are missing"), output);
    }

    @Test
    void backupRunsAgain_beginsASeriesWithALog() throws Exception {
        ForgedChanges.replaceAll(backup, created);

        try (var member = TestServer.start(directory.resolve("data"));
                var saving = new ContinuousBackup(member.clientUrls().getFirst(), "", backup)) {
            Polling.await("a second series has a snapshot", Duration.ofMinutes(1), this::secondSeries);
            saving.awaitSaved();
        }
        try (var saved = new BackupDirectory(backup).series().getLast().readLast()) {
            assertNotNull(saved.lastLogPage());
        }
    }

    private Optional<BackupSeries> secondSeries() {
        try {
            return new BackupDirectory(backup)
                    .series().stream()
                            .skip(1)
                            .filter(series -> !series.snapshots().isEmpty())
                            .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
