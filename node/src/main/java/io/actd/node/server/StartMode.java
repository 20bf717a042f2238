package io.actd.node.server;

import io.actd.node.config.InitialCluster;
import io.actd.node.config.ManagedFlags;
import io.actd.persistence.wal.WalMetadata;
import java.util.List;

/** Where a starting member gets its identity from. */
sealed interface StartMode {
    /** From its WAL. */
    record Restart(WalMetadata wal) implements StartMode {}

    /**
     * From bootstrapping or joining a cluster.
     *
     * @param rejoin whether the member must join an existing cluster, and set aside the data on its disk
     */
    record Fresh(InitialCluster cluster, boolean rejoin) implements StartMode {}

    /**
     * Like {@link Fresh}, with managed membership.
     *
     * @param knownUrls peer URLs to ask besides those that discovery finds
     */
    record Managed(ManagedFlags flags, boolean rejoin, List<String> knownUrls) implements StartMode {}
}
