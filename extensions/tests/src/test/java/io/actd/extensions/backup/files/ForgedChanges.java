package io.actd.extensions.backup.files;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/** Forges changes with valid checksums, which only a comparison with the server's hash can detect. */
public final class ForgedChanges {
    private ForgedChanges() {}

    /** Replaces a value in all finished files of a backup. */
    public static void replaceValue(Path backup, String from, String to) throws IOException {
        rewrite(backup, message -> message instanceof ReadLogResponse page ? replaced(page, from, to) : message);
    }

    /** Removes the server's hashes of all revisions before this one. */
    public static void removeHashesBefore(Path backup, long revision) throws IOException {
        rewrite(
                backup,
                message ->
                        message instanceof HashKVResponse hash && hash.getHashRevision() < revision ? null : message);
    }

    /** Replaces the records of a backup that has one change file. */
    public static void replaceAll(Path backup, Message... messages) throws IOException {
        var series = new BackupDirectory(backup).series().getFirst();
        var file = series.changes().getFirst();
        Files.delete(file.path());
        try (var forged = BackupDirectory.createChangeFile(series, file.time(), file.firstRevision())) {
            for (var message : messages) forged.append(new ChangeRecord(System.currentTimeMillis(), message));
            forged.finish(0);
        }
    }

    /** Removes the pages of the log that contain a text. */
    public static void removeLogPages(Path backup, String text) throws IOException {
        rewrite(
                backup,
                message ->
                        message instanceof ReadLogResponse && message.toString().contains(text) ? null : message);
    }

    /** @param change returns null to remove a message */
    private static void rewrite(Path backup, UnaryOperator<Message> change) throws IOException {
        for (var series : new BackupDirectory(backup).series()) {
            for (var file : series.changes()) {
                var name = file.path().resolveSibling(file.path().getFileName() + ChangeFile.PART);
                try (var reader = ChangeReader.open(file);
                        var forged = ChangeWriter.create(new ChangeFile(name, file.time(), 0, false))) {
                    for (var record = reader.next(); record != null; record = reader.next()) {
                        var changed = change.apply(record.message());
                        if (changed != null) forged.append(new ChangeRecord(record.millis(), changed));
                    }
                    forged.finish(0);
                }
            }
        }
    }

    private static ReadLogResponse replaced(ReadLogResponse page, String from, String to) {
        var changed = page.toBuilder();
        for (var entry : changed.getEntriesBuilderList()) {
            if (entry.getConfChange()) continue;
            var command = CommandPayload.decode(Payload.of(entry.getPayload().toByteArray())).toBuilder();
            if (!command.getPut().getValue().toStringUtf8().equals(from)) continue;
            command.getPutBuilder().setValue(ByteString.copyFromUtf8(to));
            entry.setPayload(command.build().toByteString());
        }
        return changed.build();
    }
}
