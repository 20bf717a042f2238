package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The applied leases: their ids, how long they were granted for, and their keys. Readable from any thread. */
public interface LeaseView {
    /**
     * @param ttlSeconds granted
     * @param remainingSeconds last checkpoint, 0 if none (spec L-7)
     * @param grantId tells this lease from an earlier one with the same ID; 0 if it was granted without one
     */
    record LeaseInfo(long leaseId, long ttlSeconds, long remainingSeconds, long grantId) {}

    @Nullable
    LeaseInfo find(long leaseId);

    /** The number of leases. */
    int count();

    /** All leases, ascending by id. */
    List<LeaseInfo> all();

    /**
     * The attached keys in ascending order (spec L-9, L-16). A live view that holds one key at a time: keys may be attached and
     * detached during an iteration, which returns every key that stays attached.
     */
    Iterable<ByteString> keysOf(long leaseId);
}
