package io.actd.persistence.environment;

import com.google.common.collect.MapMaker;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that one member may use for the data of clients and peers, with a separate limit for each
 * {@link Budget}.
 *
 * <p>Together the limits and their {@link ConnectionShare reserves} leave a tenth of the heap for data that no budget counts.
 * To keep that headroom, the limits for requests, responses and other transient data shrink as {@link Budget#STATE} grows,
 * down to 55 % when it is full.
 *
 * <p>A connection sees the budgets through a {@link #forClient view}, which keeps it from using up the memory of others. Thread-safe.
 */
@SuppressWarnings("EnumOrdinal") // there is no concurrent EnumMap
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
        LOG(5, 256),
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
        REPLIES(10, 512),
        /** Events queued for slow watchers. */
        WATCHES(6, 256),
        /** Open watch streams, their watches, and the requests that will create watches. */
        WATCHERS(8, 1024),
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
    public static sealed class Share permits ConnectionShare {
        private final LongSupplier processLimitBytes;
        private final IntSupplier members;

        /** The usage of the member, or of the client to which a connection belongs. */
        final ConnectionShare.Usage used;

        private final Queue<Runnable> releaseListeners;
        private volatile @Nullable LongSupplier measured;

        private Share(long processLimitBytes, IntSupplier members) {
            this(() -> processLimitBytes, members);
        }

        Share(Share member, ConnectionShare.Usage client) {
            this.used = client;
            this.releaseListeners = member.releaseListeners;
            this.processLimitBytes = member.processLimitBytes;
            this.members = member.members;
        }

        private Share(LongSupplier processLimitBytes, IntSupplier members) {
            this.used = new ConnectionShare.Usage();
            this.releaseListeners = new ConcurrentLinkedQueue<>();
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
            var size = measured;
            return size == null ? used.totalBytes() : size.getAsLong();
        }

        /** Reads the usage from {@code size} from now on, for a budget that is measured instead of counted. */
        public void measureWith(LongSupplier size) {
            measured = size;
        }

        /**
         * Acquires bytes unless that would exceed the limit. On success the caller must {@link #release} them later. An
         * unused share admits any amount, because otherwise the largest requests could never be served.
         *
         * <p>The share of a connection has further limits: see {@link ConnectionShare}.
         */
        public boolean tryAcquire(long bytes) {
            if (fits(used.main().getAndAdd(bytes), bytes)) return true;
            used.main().addAndGet(-bytes);
            return false;
        }

        /** Returns whether {@link #tryAcquire} would succeed now. */
        public boolean hasRoom(long bytes) {
            return fits(used.main().get(), bytes);
        }

        /** Returns whether the usage is no more than that of a few small requests. */
        public boolean isNearlyUnused() {
            return usedBytes() <= ConnectionShare.SMALL_BYTES;
        }

        /** Runs the listener once, when anybody next releases bytes of this budget. It must not block or take a lock. */
        public void onNextRelease(Runnable listener) {
            releaseListeners.add(listener);
        }

        final void notifyReleased() {
            if (releaseListeners.isEmpty()) return;
            // Counted, because a listener may register again at once.
            for (int left = releaseListeners.size(); left > 0; left--) {
                var listener = releaseListeners.poll();
                if (listener != null) listener.run();
            }
        }

        private boolean fits(long before, long bytes) {
            return before <= 0 || before + bytes <= limitBytes();
        }

        /** Acquires bytes even beyond the limit, for data that was already accepted and must not be dropped. */
        public void acquire(long bytes) {
            used.main().addAndGet(bytes);
        }

        /** Returns bytes that were acquired from this share. */
        public void release(long bytes) {
            acquire(-bytes);
            notifyReleased();
        }

        /** Sets the usage, for a budget with a single owner that tracks the total. */
        public void setUsedBytes(long allBytes) {
            used.main().set(allBytes);
        }

        /** Returns an empty reservation. */
        public Reservation reserve() {
            return reserve(deniedBytes -> {});
        }

        /** Returns an empty reservation that tells {@code onDenied} each size for which this share has no room. */
        public Reservation reserve(LongConsumer onDenied) {
            return new Reservation(this, onDenied);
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

        /** Sets the size even beyond the limit, for data that was admitted with an estimate. Does nothing once closed. */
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

    /** The number of members that share the heap of this process. */
    private static final AtomicInteger MEMBERS_IN_PROCESS = new AtomicInteger();

    private record Owner(Object client, Object connection, boolean privileged) {}

    /** By the ordinal of the budget. A view creates its shares on first use. */
    private final AtomicReferenceArray<@Nullable Share> shares = new AtomicReferenceArray<>(Budget.values().length);

    private final MemoryBudgets member;
    private final Owner owner;

    // Those of the member. The values are weak: whoever holds memory refers to its share, and that to its view and its
    // client.
    private final Map<Owner, MemoryBudgets> views;
    private final Map<List<Object>, ConnectionShare.Usage> clients;

    private MemoryBudgets(long heapBytes, IntSupplier members) {
        this.member = this;
        this.owner = new Owner(this, this, false);
        this.views = new MapMaker().weakValues().makeMap();
        this.clients = new MapMaker().weakValues().makeMap();
        for (var budget : FIXED) shares.set(budget.ordinal(), new Share(budget.limitBytes(heapBytes), members));
        var state = of(Budget.STATE);
        LongSupplier restBytes =
                () -> heapBytes - Math.min(state.usedBytes(), state.limitBytes()) * members.getAsInt() * 3 / 2;
        for (var budget : Budget.values()) {
            if (!FIXED.contains(budget))
                shares.set(budget.ordinal(), new Share(() -> budget.limitBytes(restBytes.getAsLong()), members));
        }
    }

    private MemoryBudgets(MemoryBudgets member, Owner owner) {
        this.member = member;
        this.owner = owner;
        this.views = member.views;
        this.clients = member.clients;
    }

    /** Returns the view of a new connection, which counts as a client of its own. Its usage also counts for the member. */
    public MemoryBudgets forConnection() {
        var connection = new Object();
        return new MemoryBudgets(member, new Owner(connection, connection, false));
    }

    /**
     * Returns the view for one client's requests on the connection of this view.
     *
     * @param client equal for all connections of the client
     * @param privileged whether the requests may use the memory that is reserved for status, leases and administration
     */
    public MemoryBudgets forClient(Object client, boolean privileged) {
        if (owner.privileged == privileged && owner.client.equals(client)) return this;
        return views.computeIfAbsent(
                new Owner(client, owner.connection, privileged), absent -> new MemoryBudgets(member, absent));
    }

    /** Returns the client of this view. */
    public Object client() {
        return owner.client;
    }

    /** Returns a key that is the same for all views of a connection. */
    public Object connection() {
        return owner.connection;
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
        for (var each : Budget.values())
            other.shares.set(each.ordinal(), new Share(each == budget ? limitBytes : of(each).limitBytes(), () -> 1));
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
        var share = shares.get(budget.ordinal());
        if (share != null) return share;
        var client = clients.computeIfAbsent(List.of(owner.client, budget), absent -> new ConnectionShare.Usage());
        shares.compareAndSet(
                budget.ordinal(), null, new ConnectionShare(this, budget, member.of(budget), client, owner.privileged));
        return of(budget);
    }
}
