package io.actd.simulation.cluster;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.backend.RecordBlock;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.backend.WriteBatch;
import io.actd.protocol.lock.Lock;
import io.actd.simulation.scheduler.VirtualProcess;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the changes of a store wait for each other in virtual time, as its locks do in real time. A task that waits for
 * the disk runs ahead of all others. Without this class, a flush could write to a file that a defragmentation creates
 * only later.
 */
final class SerializedBackend implements Backend {
    private final Backend store;
    private final VirtualProcess.Lock lock;

    SerializedBackend(Backend store, VirtualProcess process) {
        this.store = store;
        this.lock = process.new Lock();
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        return store.get(bucket, key);
    }

    @Override
    public boolean tryRead(byte[] key, ByteBuffer target) {
        return store.tryRead(key, target);
    }

    /** Only the receiver of a snapshot calls this, and nobody else has its store. */
    @Override
    public void prepare(WriteBatch batch, byte[] key, ByteBuffer value) {
        store.prepare(batch, key, value);
    }

    @Override
    public void prepare(WriteBatch batch, byte[] key, CompressedValue value) {
        store.prepare(batch, key, value);
    }

    @Override
    public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        return store.scan(bucket, from, to);
    }

    @Override
    public View view() {
        return store.view();
    }

    @Override
    public @Nullable RecordBlock describe(byte[] from, byte[] to) {
        return store.describe(from, to);
    }

    @Override
    public boolean loadPointers() {
        return store.loadPointers();
    }

    @Override
    public long heapBytes() {
        return store.heapBytes();
    }

    @Override
    public StoreDamage damage() {
        return store.damage();
    }

    @Override
    public byte @Nullable [] getIfIntact(byte[] key) {
        return store.getIfIntact(key);
    }

    @Override
    public int repair(WriteBatch copies) {
        try (var held = lock.acquire()) {
            return store.repair(copies);
        }
    }

    @Override
    public @Nullable CheckpointTarget checkpointTarget() {
        return store.checkpointTarget();
    }

    @Override
    public byte @Nullable [] verifiedCompaction() {
        return store.verifiedCompaction();
    }

    @Override
    public void setVerifiedCompaction(byte[] revision) {
        try (var held = lock.acquire()) {
            store.setVerifiedCompaction(revision);
        }
    }

    @Override
    public long sizeBytes() {
        return store.sizeBytes();
    }

    @Override
    public void write(WriteBatch batch, boolean sync) {
        try (var held = lock.acquire()) {
            store.write(batch, sync);
        }
    }

    @Override
    public boolean stage(WriteBatch records) {
        try (var held = lock.acquire()) {
            return store.stage(records);
        }
    }

    @Override
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {
        try (var held = lock.acquire()) {
            store.reclaim(bucket, from, to);
        }
    }

    @Override
    public BlobUsage collectBlobs(boolean thorough, Runnable afterStep) {
        try (var held = lock.acquire()) {
            return store.collectBlobs(thorough, afterStep);
        }
    }

    @Override
    public void close() {
        try (var held = lock.acquire()) {
            store.close();
        }
    }
}
