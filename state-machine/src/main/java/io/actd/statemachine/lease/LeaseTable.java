package io.actd.statemachine.lease;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.mvcc.index.PackedKeyMap;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.extension.LeaseInfo;
import io.actd.protocol.lease.Lease;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.Cost;
import io.actd.statemachine.operation.State;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The leases and their attached keys. Leases are records of bucket lease (spec FM-69); attachments are stored only in
 * the key-values (spec L-18). Modified by the writer thread, readable from any thread.
 */
@ExtensionApi
public final class LeaseTable {
    /** The longest TTL that may be granted (spec L-2). */
    public static final long MAX_TTL_SECONDS = 9_000_000_000L;

    /** The record of a lease, and its objects in the table and in the leader's timers. */
    public static final Cost LEASE_COST = Cost.ofState(64, 400);

    /**
     * The replicated state of a lease.
     *
     * @param ttlSeconds the granted TTL
     * @param remainingSeconds the remaining TTL at the last checkpoint, 0 if there is none (spec L-7)
     * @param grantId distinguishes this lease from an earlier one with the same ID; 0 if it was granted without one
     * @param ownerId see {@link LeaseTable#setOwner}; 0 for none
     */
    public record LeaseInfo(long leaseId, long ttlSeconds, long remainingSeconds, long grantId, long ownerId) {
        /**
         * Returns whether a put with a TTL granted the lease, which then ends with its last key. Such a lease has no
         * grant request, and uses its own ID as its grant ID.
         */
        public boolean isImplicit() {
            return grantId == leaseId;
        }
    }

    private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[1]);

    private final BufferedBackend backend;
    private final ConcurrentMap<Long, LeaseInfo> leases = new ConcurrentHashMap<>();
    private final ConcurrentMap<Long, Long> countByOwner = new ConcurrentHashMap<>();
    /** The lease of each key that has one (spec L-9). */
    private final PackedKeyMap leaseByKey = new PackedKeyMap();
    /** The reverse index: a set of lease IDs, each followed by a key. */
    private final PackedKeyMap keysByLease = new PackedKeyMap();

    /** The implicit leases that have lost a key to the current command. */
    private final TreeSet<Long> shrunk = new TreeSet<>();

    private final List<LeaseChange> changes = new ArrayList<>();

    /** The minimum that applies until the cluster carries limits in the log. */
    final long localMinTtlSeconds;

    /** Loads the stored leases. The caller attaches their keys while it loads the key-values. */
    public LeaseTable(BufferedBackend backend, long localMinTtlSeconds) {
        this.backend = backend;
        this.localMinTtlSeconds = localMinTtlSeconds;
        backend.forEach(Bucket.LEASE, (key, value) -> {
            var record = RecordCodec.parse(Lease.parser(), value, Bucket.LEASE);
            leases.put(
                    record.getID(),
                    new LeaseInfo(
                            record.getID(),
                            record.getTTL(),
                            record.getRemainingTTL(),
                            record.getGrantId(),
                            record.getTenantId()));
            charge(record.getTenantId(), 1);
        });
    }

    /** Estimates the heap for the leases of a store without their keys, before they are loaded. Blocking I/O. */
    public static long heapBytesOf(BufferedBackend backend) {
        long count = 0;
        try (var records = backend.scan(Bucket.LEASE, new byte[0], null)) {
            while (records.next()) count++;
        }
        return count * LEASE_COST.heapBytes();
    }

    /** Returns the lease with this id, or null if there is none. */
    public @Nullable LeaseInfo find(long leaseId) {
        return leases.get(leaseId);
    }

    /** Returns the number of leases. */
    public int count() {
        return leases.size();
    }

    /** Returns all leases in ascending order of their ids. */
    public List<LeaseInfo> all() {
        var all = new ArrayList<>(leases.values());
        all.sort(Comparator.comparingLong(LeaseInfo::leaseId));
        return all;
    }

    /**
     * Returns the first {@code limit} leases that the filter accepts, in ascending order of their IDs. Visits all
     * leases.
     */
    public List<LeaseInfo> first(long fromId, int limit, LongPredicate filter) {
        var first = new TreeMap<Long, LeaseInfo>();
        for (LeaseInfo lease : leases.values()) {
            long id = lease.leaseId();
            if (id < fromId || (first.size() == limit && id > first.lastKey()) || !filter.test(id)) continue;
            first.put(id, lease);
            if (first.size() > limit) first.pollLastEntry();
        }
        return List.copyOf(first.values());
    }

    /**
     * Returns the attached keys in ascending order (spec L-9, L-16). The result is a live view that holds one key at a
     * time. Keys may be attached and detached during an iteration, which returns every key that stays attached.
     */
    public Iterable<ByteString> keysOf(long leaseId) {
        return () -> Stream.iterate(
                        ceilingKey(leaseId, ByteString.EMPTY),
                        Objects::nonNull,
                        key -> ceilingKey(leaseId, key.concat(ZERO_BYTE)))
                .iterator();
    }

    /** Returns the smallest attached key that is not less than {@code from}, or null if there is none. */
    public @Nullable ByteString ceilingKey(long leaseId, ByteString from) {
        var found = keysByLease.ceilingKey(attachment(leaseId, from));
        return found == null || Longs.fromByteArray(found) != leaseId
                ? null
                : ByteString.copyFrom(found, Long.BYTES, found.length - Long.BYTES);
    }

    /** Estimates whether the lease has so many keys that revoking it takes long. It is quick for any number of keys. */
    public boolean hasManyKeys(long leaseId) {
        return keysByLease.estimateCount(Longs.toByteArray(leaseId), Command.MANY_KEYS) >= Command.MANY_KEYS;
    }

    /** Estimates the heap that leases and their keys take on a leader, in bytes. */
    public long heapBytes() {
        return LEASE_COST.heapBytes() * leases.size() + leaseByKey.heapBytes() + keysByLease.heapBytes();
    }

    /** Returns whether a lease was granted and is not revoked yet, even if its TTL has passed. */
    public boolean exists(long leaseId) {
        return leases.containsKey(leaseId);
    }

    /** Returns the lease to which a key is attached, or null if there is none. */
    public @Nullable LeaseInfo leaseOf(ByteString key) {
        return find(leaseByKey.get(key.toByteArray()));
    }

    /** Creates a lease without an owner. */
    public void grant(long leaseId, long ttlSeconds, long grantId) {
        store(new LeaseInfo(leaseId, ttlSeconds, 0, grantId, 0));
        changes.add(new LeaseChange.Granted(leaseId, ttlSeconds, grantId, 0)); // commit() adds the client
    }

    /** Gives a lease that was just granted an owner, against whom it counts until it ends. */
    public void setOwner(long leaseId, long ownerId) {
        var lease = Objects.requireNonNull(leases.get(leaseId));
        store(new LeaseInfo(leaseId, lease.ttlSeconds(), lease.remainingSeconds(), lease.grantId(), ownerId));
        charge(ownerId, 1);
    }

    /** Returns the number of leases that have this owner. */
    public long countOwnedBy(long ownerId) {
        return countByOwner.getOrDefault(ownerId, 0L);
    }

    private void charge(long ownerId, long count) {
        if (ownerId != 0 && countByOwner.merge(ownerId, count, Long::sum) == 0) countByOwner.remove(ownerId);
    }

    /**
     * Returns whether the lease exists and has the grant ID at this position, if there are any. A client may revoke a
     * lease and grant the same ID again while the leader's expiry or checkpoint of the old lease is still being
     * proposed.
     */
    boolean hasGrant(long leaseId, List<Long> grantIds, int position) {
        var lease = leases.get(leaseId);
        return lease != null && (grantIds.isEmpty() || grantIds.get(position) == lease.grantId());
    }

    /** Records the remaining TTL of an existing lease, or clears it if it is 0 (spec L-7). */
    void checkpoint(long leaseId, long remainingSeconds) {
        var lease = Objects.requireNonNull(leases.get(leaseId));
        var updated = new LeaseInfo(leaseId, lease.ttlSeconds(), remainingSeconds, lease.grantId(), lease.ownerId());
        store(updated);
        if (remainingSeconds > 0) changes.add(new LeaseChange.Checkpointed(lease, updated));
    }

    /** Removes a lease whose keys are already deleted. */
    public void remove(long leaseId) {
        charge(Objects.requireNonNull(leases.remove(leaseId)).ownerId(), -1);
        changes.add(new LeaseChange.Revoked(leaseId));
        backend.delete(Bucket.LEASE, RecordCodec.uint64(leaseId));
    }

    /**
     * Attaches a key to a lease, and detaches it from its previous one (spec L-9). 0 counts as none.
     *
     * <p>A key from etcd can name a lease that does not exist. It is attached even so. If that ID is granted later, a
     * member that restarts then attaches the key, and a revocation must delete the same keys on all members.
     */
    public void attach(ByteString key, long leaseId) {
        if (leaseId == 0 && leaseByKey.size() == 0) return; // the usual case: no lease in use
        long previous = leaseByKey.put(key.toByteArray(), leaseId);
        if (previous == leaseId) return;
        if (previous != 0) {
            keysByLease.put(attachment(previous, key), 0);
            var left = find(previous);
            if (left != null && left.isImplicit()) shrunk.add(previous);
        }
        if (leaseId != 0) keysByLease.put(attachment(leaseId, key), 1);
    }

    /**
     * Ends a command, and returns what it has done to leases. First removes the implicit leases that have lost their
     * last key, so that there are never more of them than keys. That cannot happen earlier, because a txn may detach
     * one key and attach another.
     */
    public List<LeaseChange> commit(int clientHash) {
        for (var id = shrunk.pollFirst(); id != null; id = shrunk.pollFirst()) {
            if (exists(id) && !keysOf(id).iterator().hasNext()) remove(id);
        }
        if (changes.isEmpty()) return List.of();
        changes.replaceAll(change -> change instanceof LeaseChange.Granted granted
                ? new LeaseChange.Granted(granted.leaseId(), granted.ttlSeconds(), granted.grantId(), clientHash)
                : change);
        var committed = List.copyOf(changes);
        changes.clear();
        return committed;
    }

    /** Detaches a key from its lease, if it has one. */
    public void detach(ByteString key) {
        attach(key, 0);
    }

    private static byte[] attachment(long leaseId, ByteString key) {
        var out = ByteBuffer.allocate(Long.BYTES + key.size()).putLong(leaseId);
        key.copyTo(out);
        return out.array();
    }

    private void store(LeaseInfo lease) {
        leases.put(lease.leaseId(), lease);
        var record = Lease.newBuilder()
                .setID(lease.leaseId())
                .setTTL(lease.ttlSeconds())
                .setRemainingTTL(lease.remainingSeconds())
                .setGrantId(lease.grantId())
                .setTenantId(lease.ownerId())
                .build();
        backend.put(Bucket.LEASE, RecordCodec.uint64(lease.leaseId()), record.toByteArray());
    }

    /** Returns the table of a state. */
    public static LeaseTable of(State state) {
        return state.table(LeaseTable.class);
    }
}
