package io.actd.node.server;

import io.actd.node.config.InitialCluster;
import io.actd.persistence.wal.WalMetadata;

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
}
