package io.actd.extensions.registry.health;

import com.google.protobuf.ByteString;
import io.actd.extensions.registry.client.LocalClient;

/** The write of a check that may be outdated. */
public final class LateWrite {
    private LateWrite() {}

    /** Publishes an instance under {@code /late/}, and waits for the response. */
    public static void publish(LocalClient client, long term, String id, long definitionRevision) {
        new CheckStore(client, term, ByteString.copyFromUtf8("/late/"))
                .write(ByteString.copyFromUtf8(id), definitionRevision, 0, new CheckState(true, "late", 1))
                .toCompletableFuture()
                .join();
    }
}
