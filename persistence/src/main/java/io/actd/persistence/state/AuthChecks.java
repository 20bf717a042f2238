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
public record AuthChecks(AuthState state, AuthInfo who, LeaseView leases) {
    /** Checks the rights for a command when it is applied, where all members agree about them. */
    @Nullable
    EtcdError check(InternalRaftRequest command) {
        if (!state.enabled()) return null;
        if (command.hasPut()) return check(command.getPut());
        if (command.hasTxn()) return check(command.getTxn());
        if (command.hasDeleteRange()) return check(command.getDeleteRange());
        if (command.hasLeaseRevoke()) return writeAll(command.getLeaseRevoke().getID());
        if (command.hasLeaseGrant()) return user();
        return needsRoot(command) ? root() : null;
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
    public @Nullable EtcdError root() {
        return state.refuseAdmin(who);
    }

    /** A user may ask about itself; only root may ask about other users. */
    public @Nullable EtcdError aboutUser(String name) {
        return who.user().equals(name) ? null : root();
    }

    /** A user may ask about its own roles; only root may ask about others. */
    public @Nullable EtcdError aboutRole(String name) {
        var user = state.user(who.user());
        return user != null && user.getRolesList().contains(name) ? null : root();
    }

    /** For requests that every authenticated user may make. */
    public @Nullable EtcdError user() {
        return state.enabled() && who.user().isEmpty() ? EtcdError.USER_EMPTY : null;
    }

    /**
     * For a read that does not go through the log: the caller must be authenticated as of the present auth revision (spec A-24).
     */
    public @Nullable EtcdError read(RangeRequest range) {
        return unlessAhead(check(range));
    }

    /** As above. */
    public @Nullable EtcdError read(TxnRequest txn) {
        return unlessAhead(check(txn));
    }

    private @Nullable EtcdError unlessAhead(@Nullable EtcdError refusal) {
        boolean ahead = state.enabled() && who.authRevision() != 0 && who.authRevision() != state.revision();
        return refusal == null && ahead ? EtcdError.AUTH_OLD_REVISION : refusal;
    }

    public @Nullable EtcdError check(RangeRequest range) {
        return state.refuseRead(who, range.getKey(), range.getRangeEnd());
    }

    private @Nullable EtcdError check(PutRequest put) {
        var refusal = state.refuseWrite(who, put.getKey(), ByteString.EMPTY);
        if (refusal == null && put.getLease() != 0) refusal = writeAll(put.getLease());
        if (refusal == null && put.getPrevKv()) refusal = state.refuseRead(who, put.getKey(), ByteString.EMPTY);
        return refusal;
    }

    private @Nullable EtcdError check(DeleteRangeRequest delete) {
        var refusal = state.refuseWrite(who, delete.getKey(), delete.getRangeEnd());
        return refusal == null && delete.getPrevKv()
                ? state.refuseRead(who, delete.getKey(), delete.getRangeEnd())
                : refusal;
    }

    /** All compares, and the operations of both branches. */
    private @Nullable EtcdError check(TxnRequest txn) {
        for (Compare compare : txn.getCompareList()) {
            var refusal = state.refuseRead(who, compare.getKey(), compare.getRangeEnd());
            if (refusal != null) return refusal;
        }
        var refusal = check(txn.getSuccessList());
        return refusal == null ? check(txn.getFailureList()) : refusal;
    }

    private @Nullable EtcdError check(List<RequestOp> ops) {
        for (RequestOp op : ops) {
            var refusal =
                    switch (op.getRequestCase()) {
                        case REQUEST_RANGE -> check(op.getRequestRange());
                        case REQUEST_PUT -> check(op.getRequestPut());
                        case REQUEST_DELETE_RANGE -> check(op.getRequestDeleteRange());
                        case REQUEST_TXN -> check(op.getRequestTxn());
                        case REQUEST_NOT_SET -> null;
                    };
            if (refusal != null) return refusal;
        }
        return null;
    }

    /**
     * For requests that renew, revoke or use a lease: the caller must have the right to write all its keys. Root always may, even
     * with an old token.
     */
    public @Nullable EtcdError writeAll(long leaseId) {
        if (root() == null) return null;
        for (ByteString key : leases.keysOf(leaseId)) {
            var refusal = state.refuseWrite(who, key, ByteString.EMPTY);
            if (refusal != null) return refusal;
        }
        return user();
    }

    /** For requests that list the keys of a lease: the caller must have the right to read all of them. */
    public @Nullable EtcdError readAll(long leaseId) {
        if (root() == null) return null;
        for (ByteString key : leases.keysOf(leaseId)) {
            var refusal = state.refuseRead(who, key, ByteString.EMPTY);
            if (refusal != null) return refusal;
        }
        return user();
    }

    public @Nullable EtcdError readAllLeases() {
        if (root() == null) return null;
        for (var lease : leases.all()) {
            var refusal = readAll(lease.leaseId());
            if (refusal != null) return refusal;
        }
        return user();
    }
}
