package io.actd.statemachine.operation;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;

/**
 * What one caller may do (spec ). The methods throw {@link RequestException} if the permission is missing or
 * the caller's token is invalid. While authentication is disabled, everything is allowed.
 */
@ExtensionApi
public interface Permissions {
    /** Returns the caller's user, who may be anonymous. */
    AuthInfo identity();

    /** Returns whether the caller has all permissions, even if its token is old. */
    boolean isRoot();

    /** Requires a user with the root role. */
    void requireRoot();

    /** Returns whether the caller has this right or the root role, even if its token is old. */
    boolean has(Right right);

    /**
     * Requires a user with one of these rights, or with the root role. The errors are those of {@link #requireRoot}.
     */
    default void requireAnyOf(Right... rights) {
        for (var right : rights) {
            if (has(right)) return;
        }
        requireRoot();
    }

    /** Requires any authenticated user. */
    void requireUser();

    /** Requires read permission for all keys of the range. */
    void requireRead(KeyRange range);

    /** Requires write permission for all keys of the range. */
    void requireWrite(KeyRange range);

    /** Requires read permission for all keys of a lease, in order to list them. */
    void requireLeaseRead(long leaseId);

    /** Requires write permission for all keys of a lease, in order to renew, revoke or use it. */
    void requireLeaseWrite(long leaseId);

    /**
     * Returns whether the range may be read.
     *
     * @throws RequestException if the caller's identity is invalid, which must not look like an empty list
     */
    default boolean mayRead(KeyRange range) {
        try {
            requireRead(range);
            return true;
        } catch (RequestException e) {
            if (e.error() != EtcdError.PERMISSION_DENIED) throw e;
            return false;
        }
    }

    /**
     * One job that otherwise needs the root role. A user has a right through a role whose record carries it, and never
     * through the name of a role.
     */
    enum Right {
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
}
