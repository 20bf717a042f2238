package io.actd.persistence.environment;

import io.actd.protocol.ByteSizes;
import io.actd.protocol.ExtensionApi;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Divides the heap of one member into {@link Budget budgets}, so that no client or peer can exhaust it.
 *
 * <p>All budgets together leave a tenth of the heap for data that nobody counts. To keep that headroom, the budgets for
 * transient data shrink as {@link Budget#STATE} grows, down to a quarter when it is full. Thread-safe.
 */
@ExtensionApi
public final class MemoryBudgets {
    /** The number of members that share the heap of this process. */
    private static final AtomicInteger MEMBERS_IN_PROCESS = new AtomicInteger();

    /** The heap that a member needs to start, beside its state. */
    private static final long STARTUP_BYTES = 40 << 20;

    /**
     * A kind of data, with its percentage of the heap and its maximum in MiB. The names are metric labels.
     *
     * <p>Two kinds have separate budgets only if one could otherwise keep the other from making progress. For example,
     * a request holds memory of its connection while it waits for {@link #REQUESTS}, and holds that while it waits for
     * {@link #REPLIES}.
     */
    public enum Budget implements Key {
        /** The key index, the pointers to the values, and leases with their keys. */
        STATE(50, Integer.MAX_VALUE),
        /**
         * Users, roles, permissions and alarms. An operator can still change them when keys have filled {@link #STATE}.
         */
        AUTH(3, 128),
        /** Commands on their way through the Raft log into the store. Each stage has a {@link Part}. */
        LOG(27, 704),
        /** Data that is evicted when there is no room for it. Each cache has a {@link Part}. */
        CACHES(7, 330),
        /** What client connections buffer: metadata, requests that are not admitted yet, and short unsent responses. */
        CONNECTIONS(5, 512),
        /** Requests of clients, from their admission until they have a response. */
        REQUESTS(9, 512),
        /** Responses to clients that are not yet written to the socket. */
        REPLIES(10, 512),
        /** Calls that stay open: watches, lock and election waiters, and Observe and LeaseKeepAlive streams. */
        LONG_LIVED(13, 1280),
        /** Events that are queued for watchers. When it is full, watches slow down, but no call is rejected. */
        WATCH_EVENTS(6, 256),
        /**
         * Keep-alives in progress, beyond the first of each stream. It is small, because it also bounds the lessor's
         * queue.
         */
        RENEWALS(1, 3);

        private final int heapPercent;
        private final long maxMib;

        Budget(int heapPercent, long maxMib) {
            this.heapPercent = heapPercent;
            this.maxMib = maxMib;
        }

        /** Returns the value of the metric label. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** The others cannot release memory on demand, so their limits do not shrink. */
        private boolean isTransient() {
            return this != STATE && this != AUTH && this != CACHES;
        }
    }

    /**
     * A fixed part of a budget, which its owner declares as a constant. It has its own limit, and its usage also counts
     * for the budget. The percentages of all parts must not exceed that of their budget.
     */
    public record Part(Budget budget, String name, int heapPercent, long maxMib) implements Key {}

    /** Identifies a pool. */
    public sealed interface Key permits Budget, Part {}

    /**
     * Memory that can be acquired up to a limit: a whole {@link Pool}, or what one client may use of it. Thread-safe.
     */
    public interface Share {
        /** Returns the limit of the whole pool. */
        long limitBytes();

        /**
         * Returns the usage. It can exceed the limit after {@link #acquire}, or if a single request is larger than the
         * limit.
         */
        long usedBytes();

        /** Acquires bytes if there is room for them. On success the caller must {@link #release} them later. */
        boolean tryAcquire(long bytes);

        /** Acquires bytes even beyond the limit, for data that was already accepted and must not be dropped. */
        void acquire(long bytes);

        /** Returns bytes that were acquired from this share. */
        void release(long bytes);

        /** Returns an empty reservation. */
        default Reservation reserve() {
            return reserve(deniedBytes -> {});
        }

        /** Returns an empty reservation that tells {@code onDenied} each size for which this share has no room. */
        default Reservation reserve(LongConsumer onDenied) {
            return new Reservation(this, onDenied);
        }
    }

    /** The limit and the usage of one budget, or of one part of it. */
    public static final class Pool implements Share {
        private final LongSupplier limitBytes;
        private final AtomicLong used = new AtomicLong();
        private final Map<Part, Pool> parts = new ConcurrentHashMap<>();
        private final Queue<Runnable> releaseListeners = new ConcurrentLinkedQueue<>();
        private volatile @Nullable LongSupplier measured;

        private Pool(LongSupplier limitBytes) {
            this.limitBytes = limitBytes;
        }

        @Override
        public long limitBytes() {
            return limitBytes.getAsLong();
        }

        @Override
        public long usedBytes() {
            var size = measured;
            long bytes = size == null ? used.get() : size.getAsLong();
            if (!parts.isEmpty()) {
                for (var part : parts.values()) bytes += part.usedBytes();
            }
            return bytes;
        }

        /** An unused pool admits any amount, because otherwise the largest requests could never be served. */
        @Override
        public boolean tryAcquire(long bytes) {
            long before = used.getAndAdd(bytes);
            if (before <= 0 || before + bytes <= limitBytes()) return true;
            used.addAndGet(-bytes);
            return false;
        }

        @Override
        public void acquire(long bytes) {
            used.addAndGet(bytes);
        }

        @Override
        public void release(long bytes) {
            used.addAndGet(-bytes);
            if (releaseListeners.isEmpty()) return;
            // The listeners are counted first, because one may register again at once.
            for (int left = releaseListeners.size(); left > 0; left--) {
                var listener = releaseListeners.poll();
                if (listener != null) listener.run();
            }
        }

        /** Runs the listener once, when anybody next releases bytes. It must not block or take a lock. */
        public void onNextRelease(Runnable listener) {
            releaseListeners.add(listener);
        }

        /** Reads the usage from {@code size} from now on, for a pool that is measured instead of counted. */
        public void measureWith(LongSupplier size) {
            measured = size;
        }

        /** Sets the usage, for a pool with a single owner that tracks the total. */
        public void setUsedBytes(long allBytes) {
            used.set(allBytes);
        }

        /** Returns whether the usage has reached the limit. */
        public boolean isFull() {
            return usedBytes() >= limitBytes();
        }
    }

    /** Bytes that one owner has acquired from a {@link Share}. Closing releases them and is idempotent. Thread-safe. */
    public static final class Reservation implements AutoCloseable {
        private final Share share;
        private final LongConsumer onDenied;
        private long bytes;
        private boolean closed;

        private Reservation(Share share, LongConsumer onDenied) {
            this.onDenied = onDenied;
            this.share = share;
        }

        /**
         * Sets the total size. Returns false and changes nothing if the reservation is closed or the share has no
         * capacity for the increase.
         */
        public synchronized boolean tryResize(long newBytes) {
            if (closed) return false;
            if (newBytes > bytes && !share.tryAcquire(newBytes - bytes)) {
                onDenied.accept(newBytes);
                return false;
            }
            if (newBytes < bytes) share.release(bytes - newBytes);
            bytes = newBytes;
            return true;
        }

        /** Like {@link #tryResize}, but never shrinks. */
        public synchronized boolean tryGrowTo(long minBytes) {
            return tryResize(Math.max(bytes, minBytes));
        }

        /** Like {@link #tryResize}, by a difference. */
        public synchronized boolean tryAdd(long moreBytes) {
            return tryResize(bytes + moreBytes);
        }

        /**
         * Sets the size even beyond the limit, for data that was admitted with an estimate. Does nothing once closed.
         */
        public synchronized void resize(long newBytes) {
            if (closed || tryResize(newBytes)) return;
            share.acquire(newBytes - bytes);
            bytes = newBytes;
        }

        /** Returns the limit of its budget. */
        public long limitBytes() {
            return share.limitBytes();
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

    private final long heapBytes;
    /** The members that share the JVM's heap; null if {@link #heapBytes} is only a nominal size. */
    private final @Nullable IntSupplier members;
    /** The limits that {@link #withLimit} has set, by budget or part. */
    private final Map<Key, Long> fixedLimits;

    private final Map<Budget, Pool> pools = new EnumMap<>(Budget.class);
    /** The usage of {@link Budget#STATE} at the last {@link #onStateChanged}, so that no request has to measure it. */
    private volatile long stateBytes;

    private MemoryBudgets(long heapBytes, @Nullable IntSupplier members, Map<Key, Long> fixedLimits) {
        this.heapBytes = heapBytes;
        this.members = members;
        this.fixedLimits = fixedLimits;
        for (var budget : Budget.values()) {
            pools.put(budget, newPool(budget, budget, budget.heapPercent, budget.maxMib));
        }
    }

    /** Returns the budgets of a member that has a heap of this size to itself. */
    public static MemoryBudgets ofHeap(long heapBytes) {
        return new MemoryBudgets(heapBytes, null, Map.of());
    }

    /**
     * Returns the budgets of a member that shares this process's heap with all members that have not
     * {@link #leaveProcess left}.
     */
    public static MemoryBudgets ofProcess() {
        MEMBERS_IN_PROCESS.incrementAndGet();
        return new MemoryBudgets(Runtime.getRuntime().maxMemory(), MEMBERS_IN_PROCESS::get, Map.of());
    }

    /** Unregisters a stopped member. Must be called once for each call of {@link #ofProcess}. */
    public static void leaveProcess() {
        MEMBERS_IN_PROCESS.decrementAndGet();
    }

    /** Returns a share without a limit, for memory that the caller bounds in another way. */
    public static Share unlimited() {
        return new Pool(() -> Long.MAX_VALUE);
    }

    /** Returns unused budgets with the same limits, except for the given budget or part. */
    public MemoryBudgets withLimit(Key key, long limitBytes) {
        var limits = new HashMap<>(fixedLimits);
        limits.put(key, limitBytes);
        return new MemoryBudgets(heapBytes, members, limits);
    }

    /** Returns the pool of a budget. Every call returns the same object. */
    public Pool of(Budget budget) {
        return Objects.requireNonNull(pools.get(budget));
    }

    /**
     * Returns the pool of a part. Every call returns the same object.
     *
     * @throws IllegalArgumentException if the other parts have left too little of the budget
     */
    public synchronized Pool of(Part part) {
        var parts = of(part.budget).parts;
        int taken = parts.keySet().stream().mapToInt(Part::heapPercent).sum();
        if (!parts.containsKey(part) && taken + part.heapPercent > part.budget.heapPercent) {
            throw new IllegalArgumentException(part + " does not fit beside " + parts.keySet());
        }
        return parts.computeIfAbsent(part, absent -> newPool(part, part.budget, part.heapPercent, part.maxMib));
    }

    /**
     * Ends the loading of a store before it exhausts the heap. The state may exceed its budget, so that an operator can
     * still delete keys. Only the budgets {@link #ofProcess} have this limit.
     *
     * @param loadedBytes the heap that the state takes so far
     * @param expectedBytes an estimate for the whole state
     * @throws IllegalStateException with the size of a heap that suffices
     */
    public void requireRoomToLoad(long loadedBytes, long expectedBytes) {
        if (members == null || loadedBytes <= Math.max(heapBytes / 100 * 60, heapBytes / 100 * 85 - STARTUP_BYTES)) {
            return;
        }
        long neededMib = Math.ceilDiv(expectedBytes * 130 / Budget.STATE.heapPercent, 1 << 20); // 30 % to spare
        throw new IllegalStateException("the heap of " + (heapBytes >> 20)
                + " MiB is too small for this store, whose keys, revisions and leases take about "
                + ByteSizes.text(expectedBytes) + ": it needs a heap of about " + neededMib
                + " MiB, so set ACTD_JAVA_OPTS=-Xmx" + neededMib + "m");
    }

    /** Measures {@link Budget#STATE}, and adjusts the limits for transient data to it. */
    public void onStateChanged() {
        var state = of(Budget.STATE);
        stateBytes = Math.min(state.usedBytes(), state.limitBytes());
    }

    private Pool newPool(Key key, Budget budget, int heapPercent, long maxMib) {
        Long fixed = fixedLimits.get(key);
        if (fixed != null) return new Pool(() -> fixed);
        return new Pool(() -> {
            int count = members == null ? 1 : Math.max(1, members.getAsInt());
            long available = budget.isTransient() ? heapBytes - stateBytes * count * 3 / 2 : heapBytes;
            return Math.min(available / 100 * heapPercent, maxMib << 20) / count;
        });
    }
}
