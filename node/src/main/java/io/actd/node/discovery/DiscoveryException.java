package io.actd.node.discovery;

import org.jspecify.annotations.Nullable;

/** Thrown if this member cannot join the new cluster through discovery. The message is worded as in etcd. */
public final class DiscoveryException extends Exception {
    DiscoveryException(String reason) {
        this(reason, null);
    }

    DiscoveryException(String reason, @Nullable Throwable cause) {
        super("failed to join discovery cluster (" + reason + ")", cause);
    }
}
