package io.actd.extensions.requestid;

import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.operation.State;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The results of recent writes by user and request ID, bounded in bytes and time. They are on disk; the heap has only
 * one small object for each partition.
 *
 * <p><b>Safety depends on no clock.</b> The table remembers the creation times of the IDs that it evicts, and
 * {@link #check} rejects those times. An ID that was added is therefore always either found or rejected.
 *
 * <p><b>One user cannot evict much of what others need.</b> A partition has the IDs that one user has created in one
 * hour, and evicts its oldest IDs first. When the whole table is full, the largest partition shrinks. The division into
 * hours keeps the IDs from a wrong clock apart from the others. A log entry may also limit all partitions of its user
 * together.
 *
 * <p><b>A clock that is set back repeats times.</b> A new ID with the time of an evicted one then looks like a retry.
 * To make that rare, results stay for a day while there is room. If the current time was evicted nevertheless,
 * {@link #usableMillis} tells the client a later one.
 *
 * <p>All times are Unix milliseconds from the log. The limits are part of the replicated behavior: changing one needs a
 * new {@link Feature}. Only {@link #get} and {@link #sizeBytes} may run outside the writer thread.
 */
public final class RequestTable implements Table {
    static final long RETENTION_MILLIS = 600_000;
    static final long MAX_PARTITION_BYTES = 8 << 20;
    static final long MAX_BYTES = 32 << 20;

    /** Bounds the number of partitions, and so the heap, to 8192 objects. */
    private static final long PARTITION_COST_BYTES = 4 << 10;

    private static final long HOUR_MILLIS = 3_600_000;
    private static final long RETENTION_WITH_ROOM_MILLIS = 24 * HOUR_MILLIS;
    private static final long MAX_AHEAD_MILLIS = 60_000;
    /** Evicting an ID from the future would reject current ones, so a partition that fills up accepts none. */
    private static final long MAX_AHEAD_WHEN_FILLING_MILLIS = 1_000;

    private static final long SETTLE_MILLIS = 60_000;
    /** Evicted with one scan: enough to make the scan worthwhile, and little enough to keep the applier responsive. */
    private static final long EVICTION_BYTES = 8 << 10;

    // [persistent] The first byte of a record's key.
    private static final byte STATE = 0;
    private static final byte PARTITION = 1;
    private static final byte RESULT = 2;

    /** The hash of a user's name, and the creation time and the hash of an ID. */
    record Key(long user, long time, long id) {
        private Owner owner() {
            return new Owner(user, time / HOUR_MILLIS);
        }

        private byte[] bytes() {
            return key(RESULT, user, time, id);
        }
    }

    private record Owner(long user, long hour) {}

    /**
     * [persistent] The summary of a partition.
     *
     * @param first the lowest time of any ID that was added
     * @param evicted the highest time of any ID that was evicted; -1 if there is none
     * @param oldest the lowest time of any kept ID; {@code evicted} if there is none
     * @param clock the highest time of any command that added an ID
     */
    private record Partition(Owner owner, long bytes, long first, long evicted, long oldest, long clock) {}

    private static final Comparator<Owner> OWNERS =
            Comparator.comparingLong(Owner::user).thenComparingLong(Owner::hour);

    private final BufferedBackend backend;
    private final Predicate<Feature> allows;
    private final NavigableMap<Owner, Partition> partitions = new TreeMap<>(OWNERS);
    private final TreeSet<Partition> byAge =
            new TreeSet<>(Comparator.comparingLong(Partition::oldest).thenComparing(Partition::owner, OWNERS));
    private final TreeSet<Partition> bySize =
            new TreeSet<>(Comparator.comparingLong(Partition::bytes).thenComparing(Partition::owner, OWNERS));

    /** [persistent] Covers the IDs of all partitions that were removed. */
    private final ForgottenTimes forgotten = new ForgottenTimes();
    /** [persistent] The time by which results expire: see {@link #observe}. */
    private long settledMillis;
    /** [persistent] The lowest time of a command since {@link #settledMillis} last advanced. */
    private long candidateMillis;

    private volatile long sizeBytes;

    /** Counts the retries that got a kept result since the store was loaded. */
    final LongAdder replays = new LongAdder();

    /** Counts the IDs that were too old, in the future or reused since the store was loaded. */
    final LongAdder rejections = new LongAdder();

    private RequestTable(BufferedBackend backend, Predicate<Feature> allows) {
        this.backend = backend;
        this.allows = allows;
    }

    public static RequestTable of(State state) {
        return state.table(RequestTable.class);
    }

    /** @param allows tells which features the cluster has at the entry that is being applied */
    static RequestTable load(BufferedBackend backend, Predicate<Feature> allows) {
        var table = new RequestTable(backend, allows);
        try (var records = backend.scan(RequestIdExtension.BUCKET, key(STATE), key(RESULT))) {
            while (records.next()) table.load(ByteBuffer.wrap(records.key()), ByteBuffer.wrap(records.value()));
        }
        return table;
    }

    private void load(ByteBuffer key, ByteBuffer in) {
        if (key.get() == STATE) {
            settledMillis = in.getLong();
            candidateMillis = in.getLong();
            forgotten.readFrom(in);
        } else {
            var owner = new Owner(key.getLong(), key.getLong());
            index(new Partition(owner, in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong()));
        }
    }

    /** Returns the size of the kept results in bytes. */
    public long sizeBytes() {
        return sizeBytes;
    }

    byte @Nullable [] get(Key key) {
        return backend.get(RequestIdExtension.BUCKET, key.bytes());
    }

    /** Returns the error for an ID that {@link #get} did not find, or null if it is certainly new and may be added. */
    @Nullable
    EtcdError check(Key key, long commandMillis, long maxUserBytes) {
        long validFrom = commandMillis - RETENTION_MILLIS;
        if (key.time() < validFrom || skipEvicted(key.user(), key.time()) > key.time()) {
            return EtcdError.REQUEST_ID_TOO_OLD;
        }
        boolean corrects = allows.test(Feature.CLOCK_CORRECTIONS);
        var partition = partitions.get(key.owner());
        boolean filling = sizeBytes > MAX_BYTES - MAX_PARTITION_BYTES / 2
                || (partition != null
                        && partition.bytes() > Math.min(MAX_PARTITION_BYTES, maxUserBytes) / 2
                        && (!corrects || partition.oldest() >= validFrom));
        // A member with a slow clock accepts the IDs that the others accept.
        long clock = partition == null ? commandMillis : Math.max(commandMillis, partition.clock());
        if (key.time() - clock <= (filling ? MAX_AHEAD_WHEN_FILLING_MILLIS : MAX_AHEAD_MILLIS)) return null;
        return corrects && key.time() <= usableMillis(key.user(), commandMillis)
                ? null
                : EtcdError.REQUEST_ID_IN_FUTURE;
    }

    /** Returns whether results that may still be asked for take half of what the user may keep. */
    boolean isHalfFull(Key key, long commandMillis, long maxUserBytes) {
        var partition = partitions.get(key.owner());
        return partition != null
                && partition.bytes() > maxUserBytes / 2
                && partition.oldest() >= commandMillis - RETENTION_MILLIS;
    }

    /** Returns the time that a user should give a new ID: that of the command, unless IDs of that time were evicted. */
    long usableMillis(long user, long commandMillis) {
        long time = commandMillis;
        for (long next = skipEvicted(user, time); next > time; next = skipEvicted(user, time)) time = next;
        return time;
    }

    /** Returns {@code time} if no ID of that time can have been evicted, and otherwise a later time. */
    private long skipEvicted(long user, long time) {
        var partition = partitions.get(new Owner(user, time / HOUR_MILLIS));
        // Skips the kept results too, because an ID before them would be the next to be evicted.
        return partition != null && time <= partition.evicted()
                ? Math.max(partition.evicted() + 1, partition.clock())
                : forgotten.skip(time);
    }

    /** Keeps the result for an ID that has passed {@link #check}, and evicts others as needed. */
    void add(Key key, byte[] result, long commandMillis, long maxUserBytes) {
        var recordKey = key.bytes();
        backend.put(RequestIdExtension.BUCKET, recordKey, result);
        var before = partitions.get(key.owner());
        if (before == null) before = new Partition(key.owner(), 0, key.time(), -1, key.time(), commandMillis);
        var partition = save(new Partition(
                key.owner(),
                before.bytes() + recordKey.length + result.length,
                Math.min(before.first(), key.time()),
                before.evicted(),
                before.bytes() == 0 ? key.time() : Math.min(before.oldest(), key.time()),
                Math.max(before.clock(), commandMillis)));
        while (partition.bytes() > MAX_PARTITION_BYTES) partition = evict(partition, Long.MAX_VALUE);

        if (maxUserBytes < sizeBytes) limitUser(key.user(), maxUserBytes, recordKey.length + result.length);
        observe(commandMillis);
        boolean hasRoom = sizeBytes <= MAX_BYTES / 2 && allows.test(Feature.CLOCK_CORRECTIONS);
        long expiredBefore = settledMillis - (hasRoom ? RETENTION_WITH_ROOM_MILLIS : RETENTION_MILLIS);
        if (byAge.first().oldest() < expiredBefore) shrink(byAge.first(), expiredBefore);
        while (sizeBytes > MAX_BYTES) {
            // If only empty partitions are left, removing the oldest one rejects the fewest IDs.
            shrink(bySize.last().bytes() > 0 ? bySize.last() : byAge.first(), Long.MAX_VALUE);
        }
    }

    /**
     * Lets a time count for expiry only after a minute without a command that is older. A member with a fast clock
     * therefore expires nothing while others propose too.
     */
    private void observe(long commandMillis) {
        if (commandMillis >= candidateMillis && commandMillis - candidateMillis < SETTLE_MILLIS) return;
        settledMillis = Math.min(commandMillis, commandMillis < candidateMillis ? settledMillis : candidateMillis);
        candidateMillis = commandMillis;
        saveState();
    }

    /**
     * Evicts a user's oldest results. If the limit was lowered, each command evicts only a little more than it has
     * added.
     */
    private void limitUser(long user, long maxBytes, int addedBytes) {
        var own = List.copyOf(partitions
                .subMap(new Owner(user, 0), new Owner(user, Long.MAX_VALUE))
                .values());
        long excess = own.stream().mapToLong(Partition::bytes).sum() - maxBytes;
        long target = sizeBytes - Math.min(excess, addedBytes + EVICTION_BYTES);
        for (var partition : own) {
            while (sizeBytes > target && partition.bytes() > 0) partition = evict(partition, Long.MAX_VALUE);
        }
    }

    private void shrink(Partition partition, long before) {
        if (partition.bytes() > 0) {
            evict(partition, before);
            return;
        }
        unindex(partition);
        backend.delete(RequestIdExtension.BUCKET, key(partition.owner()));
        forgotten.add(partition.first(), partition.evicted());
        saveState();
    }

    /**
     * Evicts about {@link #EVICTION_BYTES} of the oldest results, but only those whose time is below {@code before}.
     */
    private Partition evict(Partition partition, long before) {
        var owner = partition.owner();
        long evicted = partition.evicted();
        long oldest = evicted;
        long freed = 0;
        var from = key(RESULT, owner.user(), partition.oldest());
        var to = key(RESULT, owner.user(), (owner.hour() + 1) * HOUR_MILLIS);
        try (var records = backend.scan(RequestIdExtension.BUCKET, from, to)) {
            // Stops at the last result, because the engine would step over the next partition's deleted records.
            while (freed < partition.bytes() && records.next()) {
                var key = records.key();
                oldest = ByteBuffer.wrap(key).getLong(1 + Long.BYTES);
                if (oldest >= before || freed >= EVICTION_BYTES) break;
                freed += key.length + records.value().length;
                evicted = oldest;
                backend.delete(RequestIdExtension.BUCKET, key);
            }
        }
        Invariant.check(freed > 0, "request-table-evicts", partition.bytes(), partition.oldest());
        return save(
                new Partition(owner, partition.bytes() - freed, partition.first(), evicted, oldest, partition.clock()));
    }

    private Partition save(Partition partition) {
        var replaced = partitions.get(partition.owner());
        if (replaced != null) unindex(replaced);
        index(partition);
        var value = ByteBuffer.allocate(5 * Long.BYTES)
                .putLong(partition.bytes())
                .putLong(partition.first())
                .putLong(partition.evicted())
                .putLong(partition.oldest())
                .putLong(partition.clock());
        backend.put(RequestIdExtension.BUCKET, key(partition.owner()), value.array());
        return partition;
    }

    private void saveState() {
        var out = ByteBuffer.allocate(2 * Long.BYTES + ForgottenTimes.MAX_BYTES);
        forgotten.writeTo(out.putLong(settledMillis).putLong(candidateMillis));
        backend.put(RequestIdExtension.BUCKET, key(STATE), Arrays.copyOf(out.array(), out.position()));
    }

    private void index(Partition partition) {
        partitions.put(partition.owner(), partition);
        byAge.add(partition);
        bySize.add(partition);
        addSize(PARTITION_COST_BYTES + partition.bytes());
    }

    private void unindex(Partition partition) {
        partitions.remove(partition.owner());
        byAge.remove(partition);
        bySize.remove(partition);
        addSize(-PARTITION_COST_BYTES - partition.bytes());
    }

    private void addSize(long bytes) {
        long before = sizeBytes;
        sizeBytes = before + bytes;
    }

    private static byte[] key(Owner owner) {
        return key(PARTITION, owner.user(), owner.hour());
    }

    private static byte[] key(byte kind, long... numbers) {
        var key = ByteBuffer.allocate(1 + numbers.length * Long.BYTES).put(kind);
        for (long number : numbers) key.putLong(number);
        return key.array();
    }
}
