package io.actd.actors.bootstrap;

import io.actd.persistence.wal.WalMetadata;
import java.util.List;

/** Where a starting member gets its identity from. */
public sealed interface StartMode {
    /** From its WAL. */
    record Restart(WalMetadata wal) implements StartMode {}

    /** From bootstrapping or joining a cluster. */
    record First() implements StartMode {}

    /**
     * From joining an existing cluster, after which it sets aside the data on its disk.
     *
     * @param formerPeerUrls addresses to ask besides those in the flags
     */
    record Rejoin(List<String> formerPeerUrls) implements StartMode {}
}
