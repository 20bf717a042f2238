package io.actd.statemachine.auth;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.auth.Permission;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import java.util.function.Supplier;

/**
 * The permissions of one caller in one state.
 *
 * @param caller is asked only if a check needs it, and throws if the caller's token is invalid
 * @param leases provides the keys of a lease, which determine who may use it
 * @param cluster tells whether rights count. A standby can copy one while it has a member that would ignore it
 */
public record AuthChecks(AuthState auth, Supplier<AuthInfo> caller, LeaseTable leases, ClusterTable cluster, Mode mode)
        implements Permissions {
    private static final int PRELIMINARY_LEASE_KEYS = 8;

    /** How strict the checks are. */
    public enum Mode {
        /** For a command that the applier checks again: checks only a few keys of a lease, so that it is quick. */
        PRELIMINARY,
        FULL,
        /** For a read of keys, which also rejects an auth revision newer than this member's (spec A-24). */
        CURRENT_REVISION
    }

    @Override
    public AuthInfo identity() {
        return caller.get();
    }

    @Override
    public boolean isRoot() {
        return auth.checkAdmin(identity()) == null;
    }

    @Override
    public void requireRoot() {
        RequestException.throwIfError(auth.checkAdmin(identity()));
    }

    @Override
    public boolean has(Right right) {
        return isRoot() || (cluster.allows(Feature.RIGHTS) && auth.hasRight(identity(), right));
    }

    @Override
    public void requireUser() {
        EtcdError.USER_EMPTY.throwIf(auth.enabled() && identity().user().isEmpty());
    }

    @Override
    public void requireRead(KeyRange range) {
        var identity = identity();
        RequestException.throwIfError(auth.checkRange(identity, Permission.Type.READ, range));
        EtcdError.AUTH_OLD_REVISION.throwIf(mode == Mode.CURRENT_REVISION
                && auth.enabled()
                && identity.authRevision() != auth.revision()
                && !identity.equals(AuthInfo.MEMBER));
    }

    @Override
    public void requireWrite(KeyRange range) {
        RequestException.throwIfError(auth.checkRange(identity(), Permission.Type.WRITE, range));
    }

    @Override
    public void requireLeaseRead(long leaseId) {
        requireKeysOf(leaseId, Permission.Type.READ);
    }

    @Override
    public void requireLeaseWrite(long leaseId) {
        requireKeysOf(leaseId, Permission.Type.WRITE);
    }

    /**
     * Checks one key in each permitted range and skips the others, so a lease with millions of keys does not hold up
     * the applier.
     */
    private void requireKeysOf(long leaseId, Permission.Type access) {
        if (isRoot()) return;
        int limit = mode == Mode.PRELIMINARY ? PRELIMINARY_LEASE_KEYS : Integer.MAX_VALUE;
        var key = leases.ceilingKey(leaseId, ByteString.EMPTY);
        for (int checked = 0; key != null && checked < limit; checked++) {
            if (access == Permission.Type.WRITE) requireWrite(KeyRange.of(key, ByteString.EMPTY));
            else requireRead(KeyRange.of(key, ByteString.EMPTY));
            var end = auth.endOfPermission(identity(), access, key);
            key = end == null ? null : leases.ceilingKey(leaseId, end);
        }
        requireUser();
    }
}
