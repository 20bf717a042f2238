package io.actd.persistence.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.bbolt.BoltWriter;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.state.EtcdRecords;
import io.actd.persistence.state.StateMachine;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot for {@code etcdutl} (spec FM-79 to FM-81): the store as of its last flush, in etcd's file format, followed by the
 * SHA-256 of the file. It is made part by part while it is read, and holds a page of rows. Blocking I/O; any thread, and a thread
 * may close it while another reads.
 */
public final class BoltSnapshot implements AutoCloseable {
    /** As etcd cuts it (spec MT-13). */
    static final int PART_BYTES = 32 << 10;

    private static final byte[] FIRST = {};
    private static final Bucket[] BUCKETS = Bucket.values();
    private static final int LONGEST_ROW_KEY = 18;

    /**
     * A part of the file, or at last the checksum; never compared.
     *
     * @param remainingBytes of the file behind this part
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Part(byte[] bytes, long remainingBytes) {}

    private final Backend.View view;
    private final Parts parts = new Parts();
    private final MessageDigest sha256 = sha256();
    private final BoltWriter writer;
    private final long sizeBytes;
    private long sentBytes;
    private int nextBucket;
    private Backend.@Nullable Cursor rows;
    private boolean written;
    private boolean ended;
    private boolean closed;

    /** Bytes that are written and not yet taken. */
    private static final class Parts extends OutputStream {
        private final Deque<byte[]> full = new ArrayDeque<>();
        private byte[] last = new byte[PART_BYTES];
        private int lastBytes;

        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) {
            for (int at = from; at < from + length; ) {
                int some = Math.min(PART_BYTES - lastBytes, from + length - at);
                System.arraycopy(bytes, at, last, lastBytes, some);
                lastBytes += some;
                at += some;
                if (lastBytes == PART_BYTES) flush();
            }
        }

        @Override
        public void flush() {
            if (lastBytes == 0) return;
            full.add(lastBytes == PART_BYTES ? last : Arrays.copyOf(last, lastBytes));
            last = new byte[PART_BYTES];
            lastBytes = 0;
        }
    }

    private BoltSnapshot(MvccStore.Flushed store) throws IOException {
        this.view = store.view();
        long pages = otherPages(view) + BoltWriter.mostPages(store.mostRows(), store.mostBytes(), LONGEST_ROW_KEY);
        this.sizeBytes = pages * BoltWriter.PAGE_BYTES;
        this.writer = new BoltWriter(parts, pages);
    }

    /** Begins an image of the rows flushed by now. */
    public static BoltSnapshot of(StateMachine state) {
        return of(state.measured());
    }

    /** Begins an image of a store that is not in use; the store is read twice. */
    public static BoltSnapshot of(Backend engine) {
        long rows = 0;
        long bytes = 0;
        try (var all = engine.scan(Bucket.KEY, FIRST, null)) {
            for (; all.next(); rows++) bytes += all.key().length + all.value().length;
        }
        return of(new MvccStore.Flushed(engine.view(), rows, bytes));
    }

    private static BoltSnapshot of(MvccStore.Flushed store) {
        boolean begun = false;
        try {
            var image = new BoltSnapshot(store);
            begun = true;
            return image;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            if (!begun) store.view().close();
        }
    }

    /** Pages for all buckets but that of the pairs: they are small enough to be read twice. */
    private static long otherPages(Backend.View view) throws IOException {
        var rehearsal = BoltWriter.rehearsal();
        for (var bucket : BUCKETS) {
            if (bucket == Bucket.KEY) continue;
            rehearsal.bucket(bucket.bucketName());
            try (var rows = view.scan(bucket, FIRST, null)) {
                while (rows.next())
                    rehearsal.row(rows.key(), EtcdRecords.value(view, bucket, rows.key(), rows.value()));
            }
        }
        return rehearsal.pages();
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Length of the file without the checksum. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /** The next part; null behind the checksum, and once it is closed. */
    public synchronized @Nullable Part next() {
        if (ended || closed) return null;
        try {
            while (parts.full.isEmpty() && !written) writeMore();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var bytes = parts.full.poll();
        if (bytes == null) {
            ended = true;
            return new Part(sha256.digest(), 0);
        }
        sha256.update(bytes);
        sentBytes += bytes.length;
        return new Part(bytes, sizeBytes - sentBytes);
    }

    private void writeMore() throws IOException {
        var current = rows;
        if (current == null) {
            if (nextBucket < BUCKETS.length) {
                var bucket = BUCKETS[nextBucket++];
                writer.bucket(bucket.bucketName());
                rows = view.scan(bucket, FIRST, null);
            } else if (writer.finish()) {
                parts.flush();
                written = true;
            }
        } else if (current.next()) {
            writer.row(current.key(), EtcdRecords.value(view, BUCKETS[nextBucket - 1], current.key(), current.value()));
        } else {
            current.close();
            rows = null;
        }
    }

    /** Closing twice is fine. */
    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        if (rows != null) rows.close();
        view.close();
    }
}
