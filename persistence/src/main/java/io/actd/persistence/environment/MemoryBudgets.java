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
 * The door to memory: limits the bytes of clients and peers that one member may hold, separately for each {@link Budget}.
 *
 * <p>The limits together leave a tenth of the heap for data that no holder counts. For that, the limits for requests, responses and
 * other transient data shrink as {@link Budget#STATE} grows, to 55 % when it is full. Thread-safe.
 */
public final class MemoryBudgets {
    private static final long MIB = 1 << 20;

    /** Their bytes cannot be given back on demand, so their limits do not shrink. */
    private static final Set<Budget> FIXED = EnumSet.of(Budget.STATE, Budget.AUTH, Budget.TOKENS, Budget.CACHE);

    /** A purpose for which bytes are held, with its part of the heap. */
    public enum Budget {
        /** Entries of the log. The limit is for entries that only peers may still need. */
        LOG(10, 256),
        /** Requests of clients that have not arrived completely. */
        REQUESTS(5, 256),
        /** In client connections: open calls with their metadata, requests not read yet, and short answers not sent yet. */
        CONNECTIONS(5, 512),
        /** Requests of unary calls and range streams that wait for their response, for example for a read index. */
        CALLS(4, 256),
        /** Lock and election waiters, Observe streams and LeaseKeepAlive streams. */
        OPEN_CALLS(5, 256),
        /** Commands taken from clients and not answered yet. */
        PROPOSALS(10, 256),
        /** Messages to other members that have not left this process. */
        PEERS(5, 128),
        /** Rows that are applied and not yet durable in the store. */
        STORE(8, 64),
        /** Answers to clients on their way to the socket. */
        REPLIES(12, 512),
        /** Events that wait for slow watchers. */
        WATCHES(6, 256),
        /** Open watch streams, their watches, and the requests that will create watches. */
        WATCHERS(10, 1024),
        /** Key-values that were read recently. */
        CACHE(3, 64),
        /** Simple tokens of users who have logged in. */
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

        /** The name in metrics. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        private long limitBytes(long heapBytes) {
            return Math.min(heapBytes / 100 * heapPercent, maxBytes);
        }
    }

    /** The limit of one holder, and the bytes it holds now. */
    public static final class Share {
        /** A connection gets this much even if the others have used up the limit, so that its small requests are served. */
        private static final long GUARANTEED_BYTES = 32 << 10;

        /** A connection may hold this many times what it leaves free: three quarters of the limit, if it is alone. */
        private static final int USED_PER_FREE_BYTE = 3;

        private final LongSupplier processLimitBytes;
        private final IntSupplier members;

        /** Null unless this is the part of one connection, whose bytes also count in {@code total}. */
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

        /** The limit, which is smaller while other members run in this process. */
        public long limitBytes() {
            return processLimitBytes.getAsLong() / Math.max(1, members.getAsInt());
        }

        /** The bytes held now. They exceed the limit after {@link #acquire}, or if a single request is larger than the limit. */
        public long usedBytes() {
            return usage.getAsLong();
        }

        /** Takes the bytes held from {@code size} from now on, for a holder that is measured instead of counted. */
        public void measureWith(LongSupplier size) {
            usage = size;
        }

        /**
         * Holds this many more bytes, unless that exceeds the limit. An empty holder takes any amount, or the largest requests
         * would never be served. If true, {@link #release} them later.
         *
         * <p>The share of a connection holds at most three times what remains free in total. Its first 32 KiB may
         * exceed the total limit, until that is held twice.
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

        /** Holds this many more bytes, even beyond the limit: accepted data is never dropped. */
        public void acquire(long bytes) {
            usedBytes.addAndGet(bytes);
            if (total != null) total.acquire(bytes);
        }

        public void release(long bytes) {
            acquire(-bytes);
        }

        /** Sets the bytes held, for a holder with one owner that knows the sum. */
        public void setUsedBytes(long allBytes) {
            usedBytes.set(allBytes);
        }

        /** Returns a reservation of 0 bytes. */
        public Reservation reserve() {
            return new Reservation(this);
        }

        public boolean isFull() {
            return usedBytes() >= limitBytes();
        }
    }

    /** Bytes that one owner has taken from a {@link Share}. Closing it returns them, and may be repeated. Thread-safe. */
    public static final class Reservation implements AutoCloseable {
        private final Share share;
        private long bytes;
        private boolean closed;

        private Reservation(Share share) {
            this.share = share;
        }

        /** Holds this many bytes in total. False, and nothing changes, if it is closed or the share has no room for the increase. */
        public synchronized boolean tryResize(long newBytes) {
            if (closed) return false;
            if (newBytes <= bytes) share.release(bytes - newBytes);
            else if (!share.tryAcquire(newBytes - bytes)) return false;
            bytes = newBytes;
            return true;
        }

        public synchronized long bytes() {
            return bytes;
        }

        @Override
        public synchronized void close() {
            tryResize(0);
            closed = true;
        }
    }

    /** Members that share the heap of this process. */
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
     * Returns the view of one client connection. Its bytes count here too, but it cannot use up a limit: see {@link Share#tryAcquire}.
     */
    public MemoryBudgets forConnection() {
        return new MemoryBudgets(this);
    }

    /** A share without a limit, for memory that its user bounds in another way. */
    public static Share unlimited() {
        return new Share(Long.MAX_VALUE, () -> 1);
    }

    /** For a member that has a heap of this size to itself. */
    public static MemoryBudgets ofHeap(long heapBytes) {
        return new MemoryBudgets(heapBytes, () -> 1);
    }

    /** The same limits except for this holder, with nothing held yet. */
    public MemoryBudgets withLimit(Budget budget, long limitBytes) {
        var other = ofHeap(0);
        other.shares.replaceAll(
                (each, none) -> new Share(each == budget ? limitBytes : of(each).limitBytes(), () -> 1));
        return other;
    }

    /** For a member of this process; it shares the heap with those that have not {@link #leaveProcess left}. */
    public static MemoryBudgets ofProcess() {
        MEMBERS_IN_PROCESS.incrementAndGet();
        return new MemoryBudgets(Runtime.getRuntime().maxMemory(), MEMBERS_IN_PROCESS::get);
    }

    /** The member has ended. The caller of {@link #ofProcess} must call this once. */
    public static void leaveProcess() {
        MEMBERS_IN_PROCESS.decrementAndGet();
    }

    public Share of(Budget budget) {
        return Objects.requireNonNull(shares.get(budget));
    }
}
