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
import io.actd.protocol.extension.UndoRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes the requests of one caller (spec ). Each check returns the error, or null if the request is
 * allowed.
 *
 * @param leases provides the keys of a lease, which determine who may use it
 */
public record AuthChecks(AuthState state, AuthInfo caller, LeaseView leases) {
    /** Authorizes a command when it is applied, so that all members see the same permissions. */
    @Nullable
    EtcdError check(InternalRaftRequest command) {
        if (!state.enabled()) return null;
        if (command.hasPut()) return check(command.getPut());
        if (command.hasTxn()) return check(command.getTxn());
        if (command.hasDeleteRange()) return check(command.getDeleteRange());
        if (command.hasUndo()) return check(command.getUndo());
        if (command.hasLeaseRevoke())
            return checkLeaseWrite(command.getLeaseRevoke().getID());
        if (command.hasLeaseGrant()) return requireAuthenticated();
        return needsRoot(command) ? requireRoot() : null;
    }

    private static boolean needsRoot(InternalRaftRequest command) {
        return command.hasCompaction()
                || command.hasAlarm()
                || command.hasQuotaSet()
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

    /** A user may query itself; only root may query other users. */
    public @Nullable EtcdError checkUserAccess(String name) {
        return caller.user().equals(name) ? null : requireRoot();
    }

    /** A user may query its own roles; only root may query others. */
    public @Nullable EtcdError checkRoleAccess(String name) {
        var user = state.user(caller.user());
        return user != null && user.getRolesList().contains(name) ? null : requireRoot();
    }

    /** For requests that every authenticated user may make. */
    public @Nullable EtcdError requireAuthenticated() {
        return state.enabled() && caller.user().isEmpty() ? EtcdError.USER_EMPTY : null;
    }

    /**
     * For a read that bypasses the log: the caller must also be authenticated at the current auth revision (spec A-24).
     */
    public @Nullable EtcdError checkRead(RangeRequest range) {
        return requireCurrentRevision(check(range));
    }

    /** Like {@link #checkRead(RangeRequest)}, for a read-only txn. */
    public @Nullable EtcdError checkRead(TxnRequest txn) {
        return requireCurrentRevision(check(txn));
    }

    private @Nullable EtcdError requireCurrentRevision(@Nullable EtcdError error) {
        boolean ahead = state.enabled() && caller.authRevision() != 0 && caller.authRevision() != state.revision();
        return error == null && ahead ? EtcdError.AUTH_OLD_REVISION : error;
    }

    /**
     * Checks read permission for the range. Unlike {@link #checkRead(RangeRequest)}, it accepts an auth revision newer
     * than this member's.
     */
    public @Nullable EtcdError check(RangeRequest range) {
        return state.checkRead(caller, range.getKey(), range.getRangeEnd());
    }

    /** Checks read and write permission for the range. The leases of the restored keys are checked when it is applied. */
    public @Nullable EtcdError check(UndoRequest undo) {
        var error = state.checkWrite(caller, undo.getKey(), undo.getRangeEnd());
        return error == null ? state.checkRead(caller, undo.getKey(), undo.getRangeEnd()) : error;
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

    /** Checks all compares, and the operations of both branches. */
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
     * For requests that renew, revoke or use a lease: the caller needs write permission for all its keys. Root is
     * always allowed, even with an old token.
     */
    public @Nullable EtcdError checkLeaseWrite(long leaseId) {
        if (requireRoot() == null) return null;
        for (ByteString key : leases.keysOf(leaseId)) {
            var error = state.checkWrite(caller, key, ByteString.EMPTY);
            if (error != null) return error;
        }
        return requireAuthenticated();
    }

    /** For requests that list the keys of a lease: the caller needs read permission for all of them. */
    public @Nullable EtcdError checkLeaseRead(long leaseId) {
        if (requireRoot() == null) return null;
        for (ByteString key : leases.keysOf(leaseId)) {
            var error = state.checkRead(caller, key, ByteString.EMPTY);
            if (error != null) return error;
        }
        return requireAuthenticated();
    }

    /** For requests that list all leases: the caller needs read permission for the keys of each. */
    public @Nullable EtcdError checkAllLeasesRead() {
        if (requireRoot() == null) return null;
        for (var lease : leases.all()) {
            var error = checkLeaseRead(lease.leaseId());
            if (error != null) return error;
        }
        return requireAuthenticated();
    }
}
