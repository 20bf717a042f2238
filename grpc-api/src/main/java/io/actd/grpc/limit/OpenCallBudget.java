package io.actd.grpc.limit;

import io.actd.grpc.call.Caller;
import io.actd.grpc.metrics.Limit;
import io.actd.persistence.environment.MemoryBudgets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.http.javadsl.model.RemoteAddress;

/**
 * Bounds the memory of calls that stay open without a time limit: lock and election waiters, Observe streams and LeaseKeepAlive
 * streams. One connection may use half of the total, or more for a single large call. Thread-safe.
 */
public final class OpenCallBudget {
    /** Heap that an open stream uses apart from its messages. */
    public static final long STREAM_BYTES = 12 << 10;

    private final MemoryBudgets.Share total;
    private final ClientLimits limits;
    // Guarded by this.
    private final Map<Object, Long> bytesByConnection = new HashMap<>();
    private final Set<Object> withKeepAlive = new HashSet<>();

    /**
     * @param limits counts and logs rejected calls
     */
    public OpenCallBudget(MemoryBudgets.Share total, ClientLimits limits) {
        this.total = total;
        this.limits = limits;
    }

    /** Returns an empty reservation for a call. It must be closed. */
    public Reservation open(Caller caller) {
        return new Reservation(caller, false);
    }

    /**
     * As {@link #open}, for a LeaseKeepAlive stream. One such stream per connection is exempt, so that other clients'
     * waiters cannot make a lease expire.
     */
    public synchronized Reservation openKeepAlive(Caller caller) {
        return new Reservation(caller, withKeepAlive.add(caller.connection()));
    }

    /** The bytes that one call holds. */
    public final class Reservation {
        private final Object connection;
        private final RemoteAddress address;
        private final boolean exempt;
        private long bytes;
        private boolean closed;

        private Reservation(Caller caller, boolean exempt) {
            this.connection = caller.connection();
            this.address = caller.address();
            this.exempt = exempt;
        }

        /** Grows to at least this many bytes. False if a limit forbids that; the case is then counted and logged. */
        public boolean growTo(long wantedBytes) {
            if (tryGrowTo(wantedBytes)) return true;
            limits.onExceeded(Limit.OPEN_CALLS, address);
            return false;
        }

        private boolean tryGrowTo(long wantedBytes) {
            synchronized (OpenCallBudget.this) {
                long more = wantedBytes - bytes;
                if (exempt || closed || more <= 0) return true;
                long held = bytesByConnection.getOrDefault(connection, 0L);
                boolean hasOtherCalls = held > bytes;
                if ((hasOtherCalls && held + more > total.limitBytes() / 2) || !total.tryAcquire(more)) return false;
                bytesByConnection.put(connection, held + more);
                bytes = wantedBytes;
                return true;
            }
        }

        /** Frees the bytes. May be called more than once. */
        public void close() {
            synchronized (OpenCallBudget.this) {
                if (closed) return;
                closed = true;
                if (exempt) withKeepAlive.remove(connection);
                total.release(bytes);
                bytesByConnection.computeIfPresent(connection, (same, held) -> held == bytes ? null : held - bytes);
            }
        }
    }
}
