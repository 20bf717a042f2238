package io.actd.persistence.environment;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that one member may use for the data of clients and peers, with a separate limit for each
 * {@link Budget}.
 *
 * <p>Together the limits leave a tenth of the heap for data that no budget counts. To keep that headroom, the limits
 * for requests, responses and other transient data shrink as {@link Budget#STATE} grows, down to 55 % when it is full.
 * Thread-safe.
 */
public final class MemoryBudgets {
    private static final long MIB = 1 << 20;

    /** These budgets cannot release memory on demand, so their limits do not shrink. */
    private static final Set<Budget> FIXED =
            EnumSet.of(Budget.STATE, Budget.AUTH, Budget.TOKENS, Budget.CACHE, Budget.DNS);

    /**
     * A category of memory use, with its percentage of the heap and its maximum in MiB. The names are metric labels.
     */
    public enum Budget {
        /** Raft log entries. The limit applies to entries that are kept only for peers. */
        LOG(10, 256),
        /** Client requests that are partly received. */
        REQUESTS(5, 256),
        /** Client connections: open calls with their metadata, unread requests, and short unsent responses. */
        CONNECTIONS(5, 512),
        /** Requests of unary calls and range streams that wait for their response, for example for a read index. */
        CALLS(4, 256),
        /** Lock and election waiters, Observe streams and LeaseKeepAlive streams. */
        OPEN_CALLS(5, 256),
        /** Keep-alives in progress, beyond the first of each stream. */
        RENEWALS(1, 3),
        /** Commands that were accepted from clients and have no response yet. */
        PROPOSALS(10, 256),
        /** Outgoing messages to peers that are still in this process. */
        PEERS(5, 128),
        /** Records that are applied but not yet durable in the store. */
        STORE(7, 64),
        /** Responses to clients that are not yet written to the socket. */
        REPLIES(12, 512),
        /** Events queued for slow watchers. */
        WATCHES(6, 256),
        /** Open watch streams, their watches, and the requests that will create watches. */
        WATCHERS(10, 1024),
        /** Recently written or read key-values, outside the heap. */
        CACHE(3, 64),
        /** The records that the DNS server answers from. */
        DNS(3, 256),
        /** Simple tokens of authenticated users. */
        TOKENS(1, 10),
        /** Users, roles, permissions and alarms. */
        AUTH(3, 128),
        /** The key index, and leases with their keys. It must fit twice while a snapshot from the leader is loaded. */
        STATE(30, Integer.MAX_VALUE);

        private final int heapPercent;
        private final long maxBytes;

        Budget(int heapPercent, long maxMib) {
            this.heapPercent = heapPercent;
            this.maxBytes = maxMib * MIB;
        }

        /** Returns the value of the metric label. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        private long limitBytes(long heapBytes) {
            return Math.min(heapBytes / 100 * heapPercent, maxBytes);
        }
    }

    /** The limit and the current usage of one budget, for a member or for one of its connections. */
    public static final class Share {
        /**
         * A connection may use this much even if others have exhausted the limit, so that its small requests are
         * served.
         */
        private static final long GUARANTEED_BYTES = 32 << 10;

        /**
         * A connection may use this many times what it leaves free: three quarters of the limit if it is the only one.
         */
        private static final int USED_PER_FREE_BYTE = 3;

        private final LongSupplier processLimitBytes;
        private final IntSupplier members;

        /** For the share of a connection, the member's share, in which its bytes also count. Otherwise null. */
        private final @Nullable Share total;

        private final AtomicLong usedBytes = new AtomicLong();
        private volatile LongSupplier usage = usedBytes::get;

        private Share(long processLimitBytes, IntSupplier members) {
            this(() -> processLimitBytes, members, null);
        }

        private Share(LongSupplier processLimitBytes, IntSupplier members, @Nullable Share total) {
            this.total = total;
            this.processLimitBytes = processLimitBytes;
            this.members = members;
        }

        /** Returns the limit, which is divided among the members that run in this process. */
        public long limitBytes() {
            return processLimitBytes.getAsLong() / Math.max(1, members.getAsInt());
        }

        /**
         * Returns the current usage. It can exceed the limit after {@link #acquire}, or if a single request is larger
         * than the limit.
         */
        public long usedBytes() {
            return usage.getAsLong();
        }

        /** Reads the usage from {@code size} from now on, for a budget that is measured instead of counted. */
        public void measureWith(LongSupplier size) {
            usage = size;
        }

        /**
         * Acquires bytes unless that would exceed the limit. On success the caller must {@link #release} them later. An
         * unused share admits any amount, because otherwise the largest requests could never be served.
         *
         * <p>The share of a connection may use at most three times what remains free in the member's share. Its first
         * 32 KiB are admitted until the member's usage reaches twice the limit.
         */
        public boolean tryAcquire(long bytes) {
            long before = usedBytes.getAndAdd(bytes);
            if (total == null ? fits(before, bytes) : tryAcquireFrom(total, before, bytes)) return true;
            usedBytes.addAndGet(-bytes);
            return false;
        }

        private boolean tryAcquireFrom(Share all, long before, long bytes) {
            if (before + bytes <= GUARANTEED_BYTES && all.usedBytes() < 2 * all.limitBytes()) {
                all.acquire(bytes);
                return true;
            }
            long leftFree = all.limitBytes() - all.usedBytes() - bytes;
            return (before <= 0 || (before + bytes) / USED_PER_FREE_BYTE <= leftFree) && all.tryAcquire(bytes);
        }

        private boolean fits(long before, long bytes) {
            return before <= 0 || before + bytes <= limitBytes();
        }

        /** Acquires bytes even beyond the limit, for data that was already accepted and must not be dropped. */
        public void acquire(long bytes) {
            usedBytes.addAndGet(bytes);
            if (total != null) total.acquire(bytes);
        }

        /** Returns bytes that were acquired from this share. */
        public void release(long bytes) {
            acquire(-bytes);
        }

        /** Sets the usage, for a budget with a single owner that tracks the total. */
        public void setUsedBytes(long allBytes) {
            usedBytes.set(allBytes);
        }

        /** Returns an empty reservation. */
        public Reservation reserve() {
            return new Reservation(this);
        }

        /** Returns whether the usage has reached the limit. */
        public boolean isFull() {
            return usedBytes() >= limitBytes();
        }
    }

    /** Bytes that one owner has acquired from a {@link Share}. Closing releases them and is idempotent. Thread-safe. */
    public static final class Reservation implements AutoCloseable {
        private final Share share;
        private long bytes;
        private boolean closed;

        private Reservation(Share share) {
            this.share = share;
        }

        /**
         * Sets the total size. Returns false and changes nothing if the reservation is closed or the share has no
         * capacity for the increase.
         */
        public synchronized boolean tryResize(long newBytes) {
            if (closed) return false;
            if (newBytes <= bytes) share.release(bytes - newBytes);
            else if (!share.tryAcquire(newBytes - bytes)) return false;
            bytes = newBytes;
            return true;
        }

        /** Returns the current size, which is 0 once it is closed. */
        public synchronized long bytes() {
            return bytes;
        }

        @Override
        public synchronized void close() {
            tryResize(0);
            closed = true;
        }
    }

    /** The number of members that share the heap of this process. */
    private static final AtomicInteger MEMBERS_IN_PROCESS = new AtomicInteger();

    private final Map<Budget, Share> shares = new EnumMap<>(Budget.class);

    private MemoryBudgets(long heapBytes, IntSupplier members) {
        for (var budget : FIXED) shares.put(budget, new Share(budget.limitBytes(heapBytes), members));
        var state = of(Budget.STATE);
        LongSupplier restBytes =
                () -> heapBytes - Math.min(state.usedBytes(), state.limitBytes()) * members.getAsInt() * 3 / 2;
        for (var budget : Budget.values()) {
            shares.putIfAbsent(budget, new Share(() -> budget.limitBytes(restBytes.getAsLong()), members, null));
        }
    }

    private MemoryBudgets(MemoryBudgets total) {
        total.shares.forEach((budget, all) -> shares.put(budget, new Share(all.processLimitBytes, all.members, all)));
    }

    /**
     * Returns the budgets of one client connection. Its usage also counts here, but it cannot exhaust a limit: see
     * {@link Share#tryAcquire}.
     */
    public MemoryBudgets forConnection() {
        return new MemoryBudgets(this);
    }

    /** Returns a share without a limit, for memory that the caller bounds in another way. */
    public static Share unlimited() {
        return new Share(Long.MAX_VALUE, () -> 1);
    }

    /** Returns the budgets of a member that has a heap of this size to itself. */
    public static MemoryBudgets ofHeap(long heapBytes) {
        return new MemoryBudgets(heapBytes, () -> 1);
    }

    /** Returns unused budgets with the same limits, except for the given one. */
    public MemoryBudgets withLimit(Budget budget, long limitBytes) {
        var other = ofHeap(0);
        other.shares.replaceAll(
                (each, none) -> new Share(each == budget ? limitBytes : of(each).limitBytes(), () -> 1));
        return other;
    }

    /**
     * Returns the budgets of a member that shares this process's heap with all members that have not
     * {@link #leaveProcess left}.
     */
    public static MemoryBudgets ofProcess() {
        MEMBERS_IN_PROCESS.incrementAndGet();
        return new MemoryBudgets(Runtime.getRuntime().maxMemory(), MEMBERS_IN_PROCESS::get);
    }

    /** Unregisters a stopped member. Must be called once for each call of {@link #ofProcess}. */
    public static void leaveProcess() {
        MEMBERS_IN_PROCESS.decrementAndGet();
    }

    /** Returns the share that tracks a budget; every call returns the same object. */
    public Share of(Budget budget) {
        return Objects.requireNonNull(shares.get(budget));
    }
}
