package io.actd.persistence.backend;

import org.jspecify.annotations.Nullable;

/** An empty, read-only backend for a write buffer that is never flushed. */
public final class EmptyBackend implements Backend, Backend.View {
    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        return null;
    }

    @Override
    public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        return new AppendOnlyRecords().cursor(from, to);
    }

    @Override
    public View view() {
        return this;
    }

    @Override
    public void write(WriteBatch batch, boolean sync) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long sizeBytes() {
        return 0;
    }

    @Override
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {}

    @Override
    public void close() {}
}
