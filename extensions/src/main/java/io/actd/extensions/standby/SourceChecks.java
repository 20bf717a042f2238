package io.actd.extensions.standby;

import io.actd.extensions.api.OpenedMember;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.statemachine.StateView;
import io.actd.statemachine.auth.AuthState;
import java.util.concurrent.CompletionStage;

/**
 * Checks that this member may read the source, and has room for it. The methods throw
 * {@link StandbyException.TooLarge}.
 */
record SourceChecks(OpenedMember member, Environment environment) {
    /** The least heap that a key takes in the index. */
    private static final int KEY_BYTES = 25;

    /** What a stored key-value may have beyond the request that has put it. */
    private static final int RECORD_OVERHEAD_BYTES = 64;

    /** @param copiedBytes the size of what an earlier attempt has copied */
    CompletionStage<Void> beforeSeeding(SourceMember from, long copiedBytes) {
        // Like a snapshot, this needs the root role, or on actd the right of a standby.
        return from.call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
                .thenCompose(roles -> from.status())
                .thenCompose(status -> {
                    long bytes = status.getDbSizeInUse();
                    rejectIf(
                            member.quotaBytes() > 0 && bytes > member.quotaBytes(),
                            "the source has " + ByteSizes.text(bytes)
                                    + " of data, but --quota-backend-bytes allows only "
                                    + ByteSizes.text(member.quotaBytes()));
                    requireDiskSpace(status.getDbSize() + Math.max(0, bytes - copiedBytes));
                    return from.keyCount(0);
                })
                .thenAccept(keys -> rejectIf(
                        keys > environment.memory().of(Budget.STATE).limitBytes() / KEY_BYTES,
                        "the heap is too small for the source's " + keys + " keys: raise -Xmx in ACTD_JAVA_OPTS"));
    }

    boolean hasDiskSpace(long bytes) {
        return missingDiskBytes(bytes) <= 0;
    }

    void requireDiskSpace(long bytes) {
        long missing = missingDiskBytes(bytes);
        rejectIf(
                missing > 0,
                "a copy of the source needs " + ByteSizes.text(missing) + " more free space in " + member.dataDir());
    }

    private long missingDiskBytes(long bytes) {
        return member.missingDiskBytes(environment, bytes);
    }

    void requireEntrySize(String what, long bytes) {
        if (bytes - RECORD_OVERHEAD_BYTES <= member.maxRequestBytes()) return;
        throw new StandbyException.TooLarge(
                "the source has " + what + " of " + bytes + " bytes: raise --max-request-bytes on the standby");
    }

    /** Requires room for more keys or leases. */
    void requireRoom(StateView state, long bytes) {
        rejectIf(state.maintenance().exceedsQuota(bytes), "the standby is full: raise --quota-backend-bytes");
        rejectIf(state.alarms().any(AlarmType.NOSPACE), "the standby has the alarm NOSPACE");
        rejectIf(
                environment.memory().of(Budget.STATE).isFull(),
                "the heap of the standby is full: raise -Xmx in ACTD_JAVA_OPTS");
    }

    void requireRoom(StandbyUpdate.Users users) {
        requireEntrySize("users and roles", users.getSerializedSize());
        int items = users.getUsersList().stream()
                        .mapToInt(user -> 1 + user.getRolesCount())
                        .sum()
                + users.getRolesList().stream()
                        .mapToInt(role -> 1 + role.getKeyPermissionCount())
                        .sum();
        rejectIf(
                AuthState.heapBytes(users, items)
                        > environment.memory().of(Budget.AUTH).limitBytes(),
                "the heap is too small for the source's users and roles: raise -Xmx in ACTD_JAVA_OPTS");
    }

    private static void rejectIf(boolean tooLarge, String reason) {
        if (tooLarge) throw new StandbyException.TooLarge(reason);
    }
}
