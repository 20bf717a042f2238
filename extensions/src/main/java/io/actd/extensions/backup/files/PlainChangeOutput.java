package io.actd.extensions.backup.files;

import io.actd.extensions.api.tool.OwnerOnlyFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** A change file without encryption. It has a temporary name until it has been finished and verified. */
final class PlainChangeOutput implements ChangeOutput {
    private final ChangeFile file;
    private final FileChannel channel;
    private long bytes;

    /** Continues an unfinished file at the position of its channel. */
    PlainChangeOutput(ChangeFile file, FileChannel channel) throws IOException {
        this.file = file;
        this.channel = channel;
        this.bytes = channel.position();
    }

    static PlainChangeOutput create(ChangeFile unfinished) throws IOException {
        var output = new PlainChangeOutput(unfinished, OwnerOnlyFile.create(unfinished.path()));
        output.write(ChangeRecord.MAGIC);
        BackupDirectory.sync(unfinished.path().resolveSibling("."));
        return output;
    }

    @Override
    public void append(ChangeRecord record, byte[] encoded) throws IOException {
        write(encoded);
    }

    private void write(byte[] some) throws IOException {
        try {
            for (var rest = ByteBuffer.wrap(some); rest.hasRemaining(); ) channel.write(rest);
        } catch (IOException e) {
            throw new IOException(file.path() + ": " + e.getMessage(), e);
        }
        bytes += some.length;
    }

    @Override
    public void force() throws IOException {
        channel.force(false);
    }

    @Override
    public boolean isFull() {
        return bytes >= ChangeFile.FULL_BYTES;
    }

    @Override
    public Path finish(byte[] endRecord) throws IOException {
        write(endRecord);
        channel.force(true);
        var finished = file.finished();
        ChangeReader.readAll(new ChangeFile(file.path(), file.time(), file.firstRevision(), true));
        Files.move(file.path(), finished.path(), StandardCopyOption.ATOMIC_MOVE);
        BackupDirectory.sync(file.path().resolveSibling("."));
        return finished.path();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
