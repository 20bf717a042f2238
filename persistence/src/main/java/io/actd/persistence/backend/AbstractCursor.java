package io.actd.persistence.backend;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A cursor whose {@link #next} stores the current record in two fields. By default it has nothing to close. */
public abstract class AbstractCursor implements Backend.Cursor {
    protected byte @Nullable [] key;
    protected byte @Nullable [] value;

    @Override
    public final byte[] key() {
        return Objects.requireNonNull(key, "no current record");
    }

    @Override
    public final byte[] value() {
        return Objects.requireNonNull(value, "no current record");
    }

    @Override
    public void close() {}
}
