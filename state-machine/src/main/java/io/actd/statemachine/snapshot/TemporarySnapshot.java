package io.actd.statemachine.snapshot;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.ExtensionApi;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAccumulator;

/**
 * A snapshot in etcd's format that a member receives into a file, and then reads. Closing deletes the file. The methods
 * block, and throw {@link java.io.UncheckedIOException} if the disk fails or the file is malformed. Not thread-safe.
 */
@ExtensionApi
public final class TemporarySnapshot implements Closeable {
    /** Receives the records of a bucket. */
    @FunctionalInterface
    public interface RecordConsumer {
        void accept(byte[] key, byte[] value) throws IOException;
    }

    private final Disk disk;
    private final Path path;
    private final Disk.DiskFile file;
    private long sizeBytes;

    /** Creates an empty file with this name, and its directory. */
    public TemporarySnapshot(Environment environment, Path directory, String name) {
        this.disk = environment.disk();
        this.path = directory.resolve(name);
        UncheckedIo.run(() -> disk.createDirectories(directory));
        this.file = UncheckedIo.get(() -> disk.open(path));
    }

    /** Adds the next part of the snapshot. */
    public void append(ByteString bytes) {
        UncheckedIo.run(() -> file.write(bytes.asReadOnlyByteBuffer(), sizeBytes));
        sizeBytes += bytes.size();
    }

    public long sizeBytes() {
        return sizeBytes;
    }

    private BoltFile open() throws IOException {
        return BoltFile.of(new BoltFile.Input() {
            @Override
            public long size() {
                return sizeBytes;
            }

            @Override
            public int read(ByteBuffer into, long position) throws IOException {
                return file.read(into, position);
            }
        });
    }

    /** Returns the records of a bucket in order. Several cursors may be in use at a time. */
    public Records records(Bucket bucket) {
        return UncheckedIo.get(() -> new Records(open().cursor(RecordCodec.text(bucket.etcdName()))));
    }

    /** A cursor that is at its first record from the beginning. */
    public static final class Records {
        private final BoltFile.Cursor cursor;
        private boolean hasRecord;

        private Records(BoltFile.Cursor cursor) {
            this.cursor = cursor;
            advance();
        }

        public boolean hasRecord() {
            return hasRecord;
        }

        public byte[] key() {
            return cursor.key();
        }

        public byte[] value() {
            return cursor.value();
        }

        public void advance() {
            hasRecord = UncheckedIo.get(cursor::next);
        }
    }

    /** Passes the records of a bucket to the consumer, in order. */
    public void read(Bucket bucket, RecordConsumer records) {
        UncheckedIo.run(() -> open().read(RecordCodec.text(bucket.etcdName()), records::accept));
    }

    /** Returns the compacted revision, or -1 if there is none. */
    public long compactedRevision() {
        var latest = new LongAccumulator(Math::max, -1);
        read(Bucket.META, (key, value) -> latest.accumulate(RevisionRecords.compactedRevision(key, value)));
        return latest.get();
    }

    @Override
    public void close() throws IOException {
        try {
            file.close();
        } finally {
            disk.delete(path);
        }
    }
}
