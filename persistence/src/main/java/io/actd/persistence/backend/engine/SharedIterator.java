package io.actd.persistence.backend.engine;

import io.actd.persistence.backend.AbstractCursor;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import java.util.Arrays;
import java.util.function.Function;
import org.iq80.leveldb.DBIterator;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time view on one iterator of the engine. Its cursors take turns: one that finds the iterator moved by
 * another seeks back to its own position. The iterator is released when the view and all its cursors are closed.
 *
 * <p>A view must not be a snapshot of LevelDB. While a snapshot is held, a merge keeps several versions of a key, and
 * may end a table between them. A later merge can then take the table with the deletion alone and drop it, and the
 * deleted record returns. An iterator keeps its tables instead, and has no effect on merges.
 */
final class SharedIterator implements Backend.View {
    private final DBIterator iterator;
    private final Function<RuntimeException, RuntimeException> failures;
    private final Runnable release;

    // Guarded by this.
    /** The cursor at whose position the iterator is. */
    private @Nullable BucketCursor owner;

    private int openCursors;
    private boolean closed;

    /**
     * @param failures translates the errors of the iterator
     * @param release closes the iterator
     */
    SharedIterator(DBIterator iterator, Function<RuntimeException, RuntimeException> failures, Runnable release) {
        this.iterator = iterator;
        this.failures = failures;
        this.release = release;
    }

    @Override
    public synchronized Backend.Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        if (closed) throw new IllegalStateException("the view is closed");
        var cursor = new BucketCursor(bucket, from, to);
        cursor.takeIterator();
        openCursors++;
        return cursor;
    }

    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        releaseIfUnused();
    }

    private void releaseIfUnused() {
        if (closed && openCursors == 0) release.run();
    }

    private final class BucketCursor extends AbstractCursor {
        private final Bucket bucket;
        private final byte[] end;
        /** The target of the last seek, or the last key that was returned since. */
        private byte[] position;

        private boolean positionReturned;
        // Scattered reads seek again after each record, so the iterator does not step past the first one until it must.
        private boolean afterSeek;
        private boolean peeked;

        private boolean cursorClosed;

        BucketCursor(Bucket bucket, byte[] from, byte @Nullable [] to) {
            this.bucket = bucket;
            this.position = from;
            this.end = to == null ? new byte[] {(byte) (bucket.number() + 1)} : LevelDbBackend.withPrefix(bucket, to);
        }

        @Override
        public boolean next() {
            synchronized (SharedIterator.this) {
                checkOpen();
                key = null;
                value = null;
                if (owner != this) takeIterator();
                try {
                    return advance();
                } catch (RuntimeException e) {
                    // The iterator may wrap LevelDB's errors, including corruption, in other exception types.
                    throw failures.apply(e);
                }
            }
        }

        private boolean advance() {
            if (peeked) iterator.next();
            peeked = false;
            if (!iterator.hasNext()) return false;
            var record = afterSeek ? iterator.peekNext() : iterator.next();
            peeked = afterSeek;
            afterSeek = false;
            if (Arrays.compareUnsigned(record.getKey(), end) >= 0) return false;
            position = Arrays.copyOfRange(record.getKey(), 1, record.getKey().length);
            positionReturned = true;
            key = position;
            value = record.getValue();
            return true;
        }

        @Override
        public void seek(byte[] target) {
            synchronized (SharedIterator.this) {
                checkOpen();
                if (key != null && Arrays.compareUnsigned(target, key) <= 0) return;
                position = target;
                positionReturned = false;
                takeIterator();
            }
        }

        /** Moves the iterator to the record that this cursor returns next. */
        void takeIterator() {
            owner = this;
            afterSeek = true;
            peeked = false;
            try {
                var target = positionReturned ? RecordCodec.successor(position) : position;
                iterator.seek(LevelDbBackend.withPrefix(bucket, target));
            } catch (RuntimeException e) {
                throw failures.apply(e);
            }
        }

        @Override
        public void close() {
            synchronized (SharedIterator.this) {
                if (cursorClosed) return;
                cursorClosed = true;
                openCursors--;
                releaseIfUnused();
            }
        }

        private void checkOpen() {
            if (cursorClosed) throw new IllegalStateException("the cursor is closed");
        }
    }
}
