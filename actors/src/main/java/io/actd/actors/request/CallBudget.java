package io.actd.actors.request;

import io.actd.persistence.environment.MemoryBudgets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Divides a memory budget among the long-lived calls of all connections, so that no connection starves the others. Thread-safe. */
public final class CallBudget {
    /** Heap that an Observe or LeaseKeepAlive stream uses apart from its messages. */
    public static final long STREAM_BYTES = 12 << 10;

    private static final long SMALL_CONNECTION_BYTES = 64 << 10;
    private static final Shared<CallBudget> OPEN_CALLS = new Shared<>(CallBudget::openCalls);
    private static final Shared<CallBudget> WATCHES = new Shared<>(CallBudget::watches);

    /** Decides whether a connection that holds {@code connectionBytes} may reserve {@code moreBytes} for one of its calls. */
    private interface Policy {
        boolean allows(long connectionBytes, boolean hasOtherCalls, long moreBytes);
    }

    private final MemoryBudgets.Share total;
    private final LimitReporter limits;
    private final Limit limit;
    private final Policy policy;
    // Guarded by this.
    private final Map<Object, Long> bytesByConnection = new HashMap<>();
    private final Set<Object> withKeepAlive = new HashSet<>();

    private CallBudget(MemoryBudgets.Share total, LimitReporter limits, Limit limit, Policy policy) {
        this.total = total;
        this.limits = limits;
        this.limit = limit;
        this.policy = policy;
    }

    /**
     * The budget for lock and election waiters, Observe streams and LeaseKeepAlive streams. One connection may use half
     * of it, or more for a single large call.
     */
    private static CallBudget openCalls(RequestProcessor processor) {
        var total = processor.memory().of(MemoryBudgets.Budget.OPEN_CALLS);
        Policy policy = (held, hasOtherCalls, more) -> !hasOtherCalls || held + more <= total.limitBytes() / 2;
        return new CallBudget(total, processor.limits(), Limit.OPEN_CALLS, policy);
    }

    /**
     * The budget for watch streams and their watches. A connection may hold twice as much as it leaves free. The last
     * eighth is reserved for connections that hold little.
     */
    private static CallBudget watches(RequestProcessor processor) {
        var total = processor.memory().of(MemoryBudgets.Budget.WATCHERS);
        return new CallBudget(total, processor.limits(), Limit.WATCHES, (held, hasOtherCalls, more) -> {
            long reserved = held + more > SMALL_CONNECTION_BYTES ? total.limitBytes() / 8 : 0;
            return held + more <= 2 * (total.limitBytes() - reserved - total.usedBytes() - more);
        });
    }

    /** Returns an empty reservation for a waiter or an observer. It must be closed. */
    public static Reservation forOpenCall(Call call) {
        return OPEN_CALLS.get(call).new Reservation(call.caller(), false);
    }

    /** As {@link #forOpenCall}, for a watch stream. */
    public static Reservation forWatches(Call call) {
        return WATCHES.get(call).new Reservation(call.caller(), false);
    }

    /**
     * As {@link #forOpenCall}, for a LeaseKeepAlive stream. One such stream per connection is exempt, so that other clients'
     * waiters cannot make a lease expire.
     */
    public static Reservation forKeepAlive(Call call) {
        var budget = OPEN_CALLS.get(call);
        synchronized (budget) {
            return budget
            .new Reservation(
                    call.caller(), budget.withKeepAlive.add(call.caller().connection()));
        }
    }

    /** The bytes that one call holds. Once it is closed, its methods have no effect. */
    public final class Reservation {
        private final Object connection;
        private final Object address;
        private final boolean exempt;
        private long bytes;
        private boolean closed;

        private Reservation(Caller caller, boolean exempt) {
            this.connection = caller.connection();
            this.address = Objects.requireNonNullElse(caller.origin().address(), "");
            this.exempt = exempt;
        }

        /** Reserves this many more bytes. Returns false if that exceeds a limit, which is then counted and logged. */
        public boolean tryAcquire(long moreBytes) {
            synchronized (CallBudget.this) {
                if (exempt || closed || moreBytes <= 0) return true;
                long held = bytesByConnection.getOrDefault(connection, 0L);
                if (policy.allows(held, held > bytes, moreBytes) && total.tryAcquire(moreBytes)) {
                    bytesByConnection.put(connection, held + moreBytes);
                    bytes += moreBytes;
                    return true;
                }
            }
            limits.onExceeded(limit, address);
            return false;
        }

        /** As {@link #tryAcquire}, for whatever is missing to {@code wantedBytes}. For one thread at a time. */
        public boolean growTo(long wantedBytes) {
            return tryAcquire(wantedBytes - bytes);
        }

        /** Frees bytes that {@link #tryAcquire} has reserved. */
        public void release(long freedBytes) {
            synchronized (CallBudget.this) {
                if (closed) return;
                bytes -= freedBytes;
                total.release(freedBytes);
                bytesByConnection.computeIfPresent(
                        connection, (same, held) -> held == freedBytes ? null : held - freedBytes);
            }
        }

        /** Frees all bytes. */
        public void close() {
            synchronized (CallBudget.this) {
                if (exempt && !closed) withKeepAlive.remove(connection);
                release(bytes);
                closed = true;
            }
        }
    }
}
