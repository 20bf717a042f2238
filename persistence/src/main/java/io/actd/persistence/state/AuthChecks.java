package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether the rights of a caller allow what it asks for (spec ). Null means yes.
 *
 * @param leases gives the keys of a lease, which decide about its use
 */
public record AuthChecks(AuthState state, AuthInfo caller, LeaseView leases) {
    /** Checks the rights for a command when it is applied, where all members agree about them. */
    @Nullable
    EtcdError check(InternalRaftRequest command) {
        if (!state.enabled()) return null;
        if (command.hasPut()) return check(command.getPut());
        if (command.hasTxn()) return check(command.getTxn());
        if (command.hasDeleteRange()) return check(command.getDeleteRange());
        if (command.hasLeaseRevoke())
            return checkLeaseWrite(command.getLeaseRevoke().getID());
        if (command.hasLeaseGrant()) return requireAuthenticated();
        return needsRoot(command) ? requireRoot() : null;
    }

    private static boolean needsRoot(InternalRaftRequest command) {
        return command.hasCompaction()
                || command.hasAlarm()
                || command.hasAuthEnable()
                || command.hasAuthDisable()
                || command.hasAuthUserAdd()
                || command.hasAuthUserDelete()
                || command.hasAuthUserChangePassword()
                || command.hasAuthUserGrantRole()
                || command.hasAuthUserRevokeRole()
                || command.hasAuthRoleAdd()
                || command.hasAuthRoleDelete()
                || command.hasAuthRoleGrantPermission()
                || command.hasAuthRoleRevokePermission();
    }

    /** For requests that only root may make. */
    public @Nullable EtcdError requireRoot() {
        return state.checkAdmin(caller);
    }

    /** A user may ask about itself; only root may ask about other users. */
    public @Nullable EtcdError checkUserAccess(String name) {
        return caller.user().equals(name) ? null : requireRoot();
    }

    /** A user may ask about its own roles; only root may ask about others. */
    public @Nullable EtcdError checkRoleAccess(String name) {
        var requireAuthenticated = state.user(caller.user());
        return requireAuthenticated != null
                        && requireAuthenticated.getRolesList().contains(name)
                ? null
                : requireRoot();
    }

    /** For requests that every authenticated user may make. */
    public @Nullable EtcdError requireAuthenticated() {
        return state.enabled() && caller.user().isEmpty() ? EtcdError.USER_EMPTY : null;
    }

    /**
     * For a read that does not go through the log: the caller must be authenticated as of the present auth revision (spec A-24).
     */
    public @Nullable EtcdError checkRead(RangeRequest range) {
        return requireCurrentRevision(check(range));
    }

    /** As above. */
    public @Nullable EtcdError checkRead(TxnRequest txn) {
        return requireCurrentRevision(check(txn));
    }

    private @Nullable EtcdError requireCurrentRevision(@Nullable EtcdError error) {
        boolean ahead = state.enabled() && caller.authRevision() != 0 && caller.authRevision() != state.revision();
        return error == null && ahead ? EtcdError.AUTH_OLD_REVISION : error;
    }

    public @Nullable EtcdError check(RangeRequest range) {
        return state.checkRead(caller, range.getKey(), range.getRangeEnd());
    }

    private @Nullable EtcdError check(PutRequest put) {
        var error = state.checkWrite(caller, put.getKey(), ByteString.EMPTY);
        if (error == null && put.getLease() != 0) error = checkLeaseWrite(put.getLease());
        if (error == null && put.getPrevKv()) error = state.checkRead(caller, put.getKey(), ByteString.EMPTY);
        return error;
    }

    private @Nullable EtcdError check(DeleteRangeRequest delete) {
        var error = state.checkWrite(caller, delete.getKey(), delete.getRangeEnd());
        return error == null && delete.getPrevKv()
                ? state.checkRead(caller, delete.getKey(), delete.getRangeEnd())
                : error;
    }

    /** All compares, and the operations of both branches. */
    private @Nullable EtcdError check(TxnRequest txn) {
        for (Compare compare : txn.getCompareList()) {
            var error = state.checkRead(caller, compare.getKey(), compare.getRangeEnd());
            if (error != null) return error;
        }
        var error = check(txn.getSuccessList());
        return error == null ? check(txn.getFailureList()) : error;
    }

    private @Nullable EtcdError check(List<RequestOp> ops) {
        for (RequestOp op : ops) {
            var error =
                    switch (op.getRequestCase()) {
                        case REQUEST_RANGE -> check(op.getRequestRange());
                        case REQUEST_PUT -> check(op.getRequestPut());
                        case REQUEST_DELETE_RANGE -> check(op.getRequestDeleteRange());
                        case REQUEST_TXN -> check(op.getRequestTxn());
                        case REQUEST_NOT_SET -> null;
                    };
            if (error != null) return error;
        }
        return null;
    }

    /**
     * For requests that renew, revoke or use a lease: the caller must have the right to write all its keys. Root always may, even
     * with an old token.
     */
    public @Nullable EtcdError checkLeaseWrite(long leaseId) {
        if (requireRoot() == null) return null;
        for (ByteString key : leases.keysOf(leaseId)) {
            var error = state.checkWrite(caller, key, ByteString.EMPTY);
            if (error != null) return error;
        }
        return requireAuthenticated();
    }

    /** For requests that list the keys of a lease: the caller must have the right to read all of them. */
    public @Nullable EtcdError checkLeaseRead(long leaseId) {
        if (requireRoot() == null) return null;
        for (ByteString key : leases.keysOf(leaseId)) {
            var error = state.checkRead(caller, key, ByteString.EMPTY);
            if (error != null) return error;
        }
        return requireAuthenticated();
    }

    public @Nullable EtcdError checkAllLeasesRead() {
        if (requireRoot() == null) return null;
        for (var lease : leases.all()) {
            var error = checkLeaseRead(lease.leaseId());
            if (error != null) return error;
        }
        return requireAuthenticated();
    }
}
