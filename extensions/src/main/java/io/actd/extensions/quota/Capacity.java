package io.actd.extensions.quota;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.api.QuotaDefaults;
import io.actd.statemachine.lease.LeaseTable;

/**
 * The space and heap of this member, from which the default limits of tenants follow. Members differ in both, so the
 * proposer puts the defaults into the log entry.
 *
 * @param quotaBytes the space quota; 0 or less for none
 * @param heap the budget for the key index and the leases
 */
record Capacity(long quotaBytes, MemoryBudgets.Share heap) {
    /** Without a space quota, a tenant gets as much as in an empty store with the default quota. */
    private static final long UNLIMITED_SPACE_SHARE_BYTES = 512 << 20;

    private static final long MIN_REQUEST_ID_BYTES = 128 << 10;

    QuotaDefaults defaults(MvccStore store, int quotas) {
        // The size on disk may be a second old.
        long spaceBytes = quotaBytes > 0
                ? share(
                        quotaBytes,
                        Math.max(store.space().sizeBytes(), store.space().sizeInUseBytes()),
                        quotas)
                : UNLIMITED_SPACE_SHARE_BYTES;
        long heapBytes = share(heap.limitBytes(), heap.usedBytes(), quotas);
        long leases = Math.min(
                spaceBytes / 4 / LeaseTable.LEASE_COST.spaceBytes(), heapBytes / 2 / LeaseTable.LEASE_COST.heapBytes());
        return QuotaDefaults.newBuilder()
                .setHistoryBytes(Math.max(1, spaceBytes))
                .setHistoryHeapBytes(Math.max(1, heapBytes / 2))
                .setLeases(Math.max(1, leases))
                .setRequestIdBytes(Math.max(MIN_REQUEST_ID_BYTES, spaceBytes / 4))
                .build();
    }

    /**
     * Returns one tenant's share of a limit. Each tenant gets an equal part of half of what is free, so that all of
     * them together cannot exhaust the limit. That alone would give too little to a busy tenant among many idle ones. A
     * tenant may therefore also have as much as is free in the first half of the limit, but never more than a quarter
     * of the limit.
     */
    private static long share(long limit, long used, int quotas) {
        return Math.min(limit / 4, Math.max(limit / 2 - used, (limit - used) / 2 / quotas));
    }
}
