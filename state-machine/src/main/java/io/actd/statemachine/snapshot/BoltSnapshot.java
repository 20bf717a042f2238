package io.actd.statemachine.snapshot;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.bbolt.BoltWriter;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.space.StoreSpace;
import io.actd.protocol.ServerVersion;
import io.actd.statemachine.OpenReaders;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateView;
import io.actd.statemachine.cluster.EtcdRecords;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot for {@code etcdutl} (spec FM-79 to FM-81): the store as of its last flush in etcd's file format, followed
 * by the SHA-256 of the file. It is generated chunk by chunk as it is read, and holds one page of records in memory.
 * Blocking I/O. Thread-safe: one thread may close it while another reads.
 */
public final class BoltSnapshot implements OpenReaders.Reader {
    /** etcd's chunk size (spec MT-13). */
    static final int CHUNK_BYTES = 32 << 10;

    /**
     * An additional bucket with the unchanged cluster version and storage version. etcd's form of the cluster version
     * lacks the features, on which the effect of later log entries depends.
     */
    public static final String VERSION_BUCKET = "versions";

    private static final byte[] FIRST = {};

    private static final int MAX_REVISION_KEY_BYTES = 18;

    /**
     * A chunk of the file, or the final checksum. Never compared.
     *
     * @param remainingBytes the bytes of the file after this chunk
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Chunk(byte[] bytes, long remainingBytes) {}

    private final Backend.View view;
    private final List<NamedBucket> buckets;
    private final ByteString.Output output = ByteString.newOutput(CHUNK_BYTES);
    private final Hasher sha256 = Hashing.sha256().newHasher();
    private final BoltWriter writer;
    private final long sizeBytes;

    /** The bytes that were taken from the output, but not yet returned. */
    private ByteString unsent = ByteString.EMPTY;

    private long sentBytes;
    private int nextBucket;
    private Backend.@Nullable Cursor records;
    private boolean written;
    private boolean finished;
    private boolean closed;

    private BoltSnapshot(StoreSpace.FlushedView store, List<NamedBucket> buckets) throws IOException {
        this.buckets = buckets;
        this.view = store.view();
        long pages = otherPages() + BoltWriter.maxPages(store.maxRecords(), store.maxBytes(), MAX_REVISION_KEY_BYTES);
        this.sizeBytes = pages * BoltWriter.PAGE_BYTES;
        this.writer = new BoltWriter(output, pages);
    }

    /** Starts a snapshot of the records that are flushed so far. It includes actd's own buckets, which etcd ignores. */
    public static BoltSnapshot of(StateView state) {
        return of(
                state.read(current -> current.store().space().flushedView()),
                NamedBucket.all(state.options().extensions()));
    }

    /** Starts a snapshot of these buckets, and takes ownership of the view. */
    public static BoltSnapshot of(StoreSpace.FlushedView store, List<NamedBucket> buckets) {
        try {
            return UncheckedIo.get(() -> new BoltSnapshot(store, buckets));
        } catch (Throwable e) {
            store.view().close();
            throw e;
        }
    }

    /** Counts the pages of all buckets except {@code key}, which are small enough to be read twice. */
    private long otherPages() throws IOException {
        var dryRun = BoltWriter.dryRun();
        for (var named : buckets) {
            var bucket = named.bucket();
            if (bucket == Bucket.KEY) continue;
            dryRun.bucket(RecordCodec.utf8(named.name()));
            try (var records = view.scan(bucket, FIRST, null)) {
                while (records.next()) {
                    dryRun.put(records.key(), etcdValue(bucket, records));
                }
            }
        }
        writeVersions(dryRun);
        return dryRun.pages();
    }

    /** etcd 3.6 refuses a file that names 3.7, which has the same format and opens one that names 3.6. */
    private byte[] etcdValue(Bucket bucket, Backend.Cursor record) {
        var value = EtcdRecords.value(view, bucket, record.key(), record.value());
        boolean isLowered = EtcdRecords.isAnyVersion(bucket, record.key())
                && hasVersionBucket()
                && RecordCodec.text(value).equals("3.7.0");
        return isLowered ? RecordCodec.utf8("3.6.0") : value;
    }

    private boolean hasVersionBucket() {
        return !buckets.stream().allMatch(named -> named.bucket().isEtcd());
    }

    private void writeVersions(BoltWriter out) throws IOException {
        if (!hasVersionBucket()) return;
        out.bucket(VERSION_BUCKET.getBytes(StandardCharsets.US_ASCII));
        for (var bucket : List.of(Bucket.CLUSTER, Bucket.META)) {
            try (var all = view.scan(bucket, FIRST, null)) {
                while (all.next()) {
                    if (EtcdRecords.isAnyVersion(bucket, all.key())) out.put(all.key(), all.value());
                }
            }
        }
    }

    /**
     * Returns a writer for the records of a snapshot file that gives the cluster version its feature level back, if the
     * file has one.
     *
     * @param known the buckets that the caller restores
     * @throws IOException if the file cannot be read, or may hold state that this build does not know
     */
    public static RevisionRecords.BucketWriter withFeatureLevel(
            BoltFile file, List<NamedBucket> known, RevisionRecords.BucketWriter store) throws IOException {
        var versions = new HashMap<String, byte[]>();
        file.read(VERSION_BUCKET, (key, value) -> versions.put(RecordCodec.text(key), value));
        var saved = versions.get("clusterVersion");
        if (saved == null) return store;
        try {
            var version = ServerVersion.parse(RecordCodec.text(saved));
            if (version.level() > ServerVersion.CURRENT.level()) {
                throw new IOException("the snapshot has features that this release lacks: restore it with actd "
                        + version.release() + " or later");
            }
        } catch (IllegalArgumentException e) {
            throw new IOException("the cluster version of the snapshot is corrupt", e);
        }
        for (var name : file.buckets()) {
            if (name.equals(VERSION_BUCKET)
                    || known.stream().anyMatch(bucket -> bucket.name().equals(name))) {
                continue;
            }
            file.read(name, (key, value) -> {
                throw new IOException("the snapshot has records in the bucket \"" + name
                        + "\", which belongs to an extension that this build of actd lacks");
            });
        }
        return (bucket, key, value) -> store.put(
                bucket,
                key,
                EtcdRecords.isAnyVersion(bucket, key) ? versions.getOrDefault(RecordCodec.text(key), value) : value);
    }

    /** Returns the size of the file without the checksum. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /**
     * Returns the next chunk, or null after the checksum.
     *
     * @throws BackendClosedException if the snapshot was closed before its end
     */
    public synchronized @Nullable Chunk next() {
        if (finished) return null;
        if (closed) throw new BackendClosedException(); // null would pass a truncated file off as complete
        UncheckedIo.run(() -> {
            while (unsent.size() + output.size() < CHUNK_BYTES && !written) writeMore();
        });
        unsent = unsent.concat(output.toByteString());
        output.reset();
        if (unsent.isEmpty()) {
            finished = true;
            return new Chunk(sha256.hash().asBytes(), 0);
        }
        var bytes = unsent.substring(0, Math.min(CHUNK_BYTES, unsent.size())).toByteArray();
        unsent = unsent.substring(bytes.length);
        sha256.putBytes(bytes);
        sentBytes += bytes.length;
        return new Chunk(bytes, sizeBytes - sentBytes);
    }

    private void writeMore() throws IOException {
        var current = records;
        if (current == null) {
            if (nextBucket < buckets.size()) {
                var named = buckets.get(nextBucket++);
                writer.bucket(RecordCodec.utf8(named.name()));
                records = view.scan(named.bucket(), FIRST, null);
            } else if (writer.finish()) {
                written = true;
            }
        } else if (current.next()) {
            writer.put(current.key(), etcdValue(buckets.get(nextBucket - 1).bucket(), current));
        } else {
            current.close();
            records = null;
            if (nextBucket == buckets.size()) writeVersions(writer);
        }
    }

    /** Idempotent. */
    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        if (records != null) records.close();
        view.close();
    }
}
