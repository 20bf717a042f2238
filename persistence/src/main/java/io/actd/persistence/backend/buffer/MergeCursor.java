package io.actd.persistence.backend.buffer;

import io.actd.persistence.backend.Backend;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Merges several cursors into one ascending cursor. For equal keys the earlier source wins. Deleted records are hidden.
 */
final class MergeCursor implements Backend.Cursor {
    private static final class Source {
        private final Backend.Cursor cursor;
        // Null when exhausted.
        private byte @Nullable [] head;

        Source(Backend.Cursor cursor) {
            this.cursor = cursor;
        }

        void advance() {
            head = cursor.next() ? cursor.key() : null;
        }

        boolean isBelow(byte[] key) {
            return head != null && Arrays.compareUnsigned(head, key) < 0;
        }
    }

    private final List<Source> sources = new ArrayList<>();
    private @Nullable Source current;
    private boolean started;

    /** Takes ownership of the cursors. The last one has no deleted records, and its values are read only on demand. */
    MergeCursor(List<Backend.Cursor> newestFirst) {
        newestFirst.forEach(cursor -> sources.add(new Source(cursor)));
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean next() {
        do {
            leaveCurrentKey();
            current = smallest();
        } while (current != null && current != sources.getLast() && current.cursor.value() == WriteBuffer.DELETED);
        return current != null;
    }

    private void leaveCurrentKey() {
        if (!started) {
            sources.forEach(Source::advance);
            started = true;
        } else if (current != null) {
            var key = current.head;
            for (var source : sources) {
                if (source.head != null && Arrays.equals(source.head, key)) source.advance();
            }
        }
    }

    private @Nullable Source smallest() {
        Source best = null;
        for (var source : sources) {
            if (source.head != null && (best == null || best.head == null || source.isBelow(best.head))) best = source;
        }
        return best;
    }

    @Override
    public void seek(byte[] key) {
        if (!started) {
            sources.forEach(source -> source.cursor.seek(key));
            return;
        }
        if (current != null && !current.isBelow(key)) return;
        for (var source : sources) {
            if (!source.isBelow(key)) continue;
            source.cursor.seek(key);
            source.advance();
        }
        // All sources are at or after the key: the next record is the smallest of theirs, and no source needs to
        // advance.
        current = null;
    }

    @Override
    public byte[] key() {
        return Objects.requireNonNull(Objects.requireNonNull(current, "no current record").head);
    }

    @Override
    public byte[] value() {
        return Objects.requireNonNull(current, "no current record").cursor.value();
    }

    @Override
    public void close() {
        sources.forEach(source -> source.cursor.close());
    }
}
