package io.actd.statemachine.lease;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The applied leases with their TTLs and keys. Readable from any thread. */
public interface LeaseView {
    /**
     * The replicated state of a lease.
     *
     * @param ttlSeconds the granted TTL
     * @param remainingSeconds the remaining TTL at the last checkpoint, 0 if there is none (spec L-7)
     * @param grantId distinguishes this lease from an earlier one with the same ID; 0 if it was granted without one
     * @param ownerId see {@link LeaseTable#setOwner}; 0 for none
     */
    record LeaseInfo(long leaseId, long ttlSeconds, long remainingSeconds, long grantId, long ownerId) {
        /** Creates a lease without an owner. */
        public LeaseInfo(long leaseId, long ttlSeconds, long remainingSeconds, long grantId) {
            this(leaseId, ttlSeconds, remainingSeconds, grantId, 0);
        }

        /**
         * Returns whether a put with a TTL granted the lease, which then ends with its last key. Such a lease has no
         * grant request, and uses its own ID as its grant ID.
         */
        public boolean isImplicit() {
            return grantId == leaseId;
        }
    }

    /** Returns the lease with this id, or null if there is none. */
    @Nullable
    LeaseInfo find(long leaseId);

    /** Returns the number of leases. */
    int count();

    /** Returns all leases in ascending order of their ids. */
    List<LeaseInfo> all();

    /**
     * The attached keys in ascending order (spec L-9, L-16). A live view that holds one key at a time: keys may be attached and
     * detached during an iteration, which returns every key that stays attached.
     */
    Iterable<ByteString> keysOf(long leaseId);

    /** Returns the smallest attached key that is not less than {@code from}, or null if there is none. */
    @Nullable
    ByteString ceilingKey(long leaseId, ByteString from);

    /** Estimates whether the lease has so many keys that revoking it takes long. It is quick for any number of keys. */
    boolean hasManyKeys(long leaseId);
}
