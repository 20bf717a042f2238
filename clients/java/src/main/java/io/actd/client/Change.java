package io.actd.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A change of one key.
 *
 * @param item the key after the change; if deleted, only its name and {@code modRevision}, the revision of the delete
 * @param deleted whether the key was deleted
 * @param before the key before the change; null if it did not exist, or if the watch did not ask for it
 */
public record Change(
        KeyValue item, boolean deleted, @Nullable KeyValue before) {
    /** The key. */
    public Bytes key() {
        return item.key();
    }

    /** Its value; nothing if it was deleted. */
    public Optional<Bytes> value() {
        return deleted ? Optional.empty() : Optional.of(item.value());
    }

    /** The revision of the store that this change made. */
    public long revision() {
        return item.modRevision();
    }
}
