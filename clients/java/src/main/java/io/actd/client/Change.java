package io.actd.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A watch event: a put or a delete of one key.
 *
 * @param keyValue the key-value after the change; after a delete it has only the key and {@code modRevision}, the
 *     revision of the delete
 * @param deleted whether the key was deleted
 * @param previous the key-value before the change; null if the key did not exist, or if the watch did not request it
 */
public record Change(
        KeyValue keyValue, boolean deleted, @Nullable KeyValue previous) {
    /** The key that changed. */
    public Bytes key() {
        return keyValue.key();
    }

    /** The new value; empty if the key was deleted. */
    public Optional<Bytes> value() {
        return deleted ? Optional.empty() : Optional.of(keyValue.value());
    }

    /** The store revision of this change. */
    public long revision() {
        return keyValue.modRevision();
    }
}
