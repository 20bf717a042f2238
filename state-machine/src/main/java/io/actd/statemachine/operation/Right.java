package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;

/**
 * One job that otherwise needs the root role. A user has a right through a role whose record carries it, and never
 * through the name of a role.
 */
@ExtensionApi
public enum Right {
    /** Downloads snapshots, reads the log, and hashes the keys. */
    BACKUP("backup"),
    /** Compacts the history. */
    COMPACT("compact"),
    /** Defragments a member. */
    DEFRAG("defrag"),
    /** Sees the names of clients, quotas and key files in reports and metrics. */
    MONITOR("monitor"),
    /** Copies the cluster as its standby, and fences it for a takeover. */
    STANDBY("standby");

    private final String id;

    Right(String id) {
        this.id = id;
    }

    /** Returns the name that users see and that a role stores, such as {@code backup}. It must never change. */
    public String id() {
        return id;
    }

    /** Returns the name under which the role with this right is created, such as {@code actd:backup}. */
    public String roleName() {
        return "actd:" + id;
    }
}
