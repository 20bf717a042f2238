package io.actd.persistence.state;

import com.google.protobuf.MessageLite;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;

/**
 * An upper estimate of the heap that a command adds to the replicated state when it is applied.
 *
 * @param budget {@link Budget#STATE} or {@link Budget#AUTH}
 * @param bytes 0 for a command that adds nothing, such as a delete; these are always accepted
 */
public record HeapCost(Budget budget, long bytes) {
    /** A lease in the lease table, and in the leader's timers. */
    static final long LEASE_BYTES = 400;

    /** An alarm with its metrics and its line in each Status response. */
    static final long ALARM_BYTES = 4096;

    /** The objects of a user, a role, a granted role or a permission, without names and keys. */
    private static final long AUTH_ITEM_BYTES = 250;

    /** A name is also kept as a string; a permission also as a range to read and one to write, each with an end. */
    private static final long AUTH_COPIES = 5;

    private static final long KEY_OVERHEAD_BYTES = 100;
    private static final int BCRYPT_BASE64_LENGTH = 80;

    /** Estimates a command from the request alone, assuming that every key it puts is new. */
    public static HeapCost of(InternalRaftRequest request) {
        long stateBytes = SpaceCost.of(request, HeapCost::of, LEASE_BYTES);
        return stateBytes > 0 ? new HeapCost(Budget.STATE, stateBytes) : new HeapCost(Budget.AUTH, ofAuth(request));
    }

    /** A key with a lease is in the index and twice in the lease table. */
    private static long of(PutRequest put) {
        return (KEY_OVERHEAD_BYTES + put.getKey().size()) * (put.getLease() == 0 ? 1 : 3);
    }

    private static long ofAuth(InternalRaftRequest request) {
        if (request.hasAlarm()) {
            return request.getAlarm().getAction() == AlarmRequest.AlarmAction.ACTIVATE ? ALARM_BYTES : 0;
        }
        // A bcrypt hash replaces one of the same length, but clients may also send a hash of their own.
        boolean grows = request.hasAuthUserAdd()
                || request.hasAuthUserGrantRole()
                || request.hasAuthRoleAdd()
                || request.hasAuthRoleGrantPermission()
                || request.getAuthUserChangePassword().getHashedPassword().length() > BCRYPT_BASE64_LENGTH;
        return grows ? ofAuth(request, 1) : 0;
    }

    /** Estimates the heap of a message with {@code items} users, roles, granted roles and permissions. */
    static long ofAuth(MessageLite message, int items) {
        return AUTH_COPIES * message.getSerializedSize() + AUTH_ITEM_BYTES * items;
    }
}
