package io.actd.persistence.backend.buffer;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import org.jspecify.annotations.Nullable;

/** An empty, read-only backend for a write buffer that is never flushed. */
final class EmptyBackend implements Backend, Backend.View {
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
