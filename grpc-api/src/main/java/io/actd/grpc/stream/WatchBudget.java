package io.actd.grpc.stream;

import io.actd.persistence.environment.MemoryBudgets;
import java.util.HashMap;
import java.util.Map;

/**
 * Divides the memory for watches among connections. Thread-safe.
 *
 * <p>A connection may hold twice as much as it leaves free for the other connections, so none can take everything. The
 * last eighth is reserved for connections that hold little.
 */
final class WatchBudget {
    private static final long SMALL_CONNECTION_BYTES = 64 << 10;

    private final MemoryBudgets.Share memory;
    private final Map<Object, Long> heldByConnection = new HashMap<>();

    WatchBudget(MemoryBudgets.Share memory) {
        this.memory = memory;
    }

    /** The bytes that one watch stream holds. */
    final class Account {
        private final Object connection;
        private long heldBytes;
        private boolean closed;

        private Account(Object connection) {
            this.connection = connection;
        }

        /** Returns false, and reserves nothing, if the bytes would exceed a limit. */
        boolean tryTake(long bytes) {
            synchronized (WatchBudget.this) {
                long held = heldByConnection.getOrDefault(connection, 0L) + bytes;
                long reserved = held > SMALL_CONNECTION_BYTES ? memory.limitBytes() / 8 : 0;
                long free = memory.limitBytes() - reserved - memory.usedBytes() - bytes;
                if (closed || held > 2 * free) return false;
                add(bytes);
                return true;
            }
        }

        void free(long bytes) {
            synchronized (WatchBudget.this) {
                if (!closed) add(-bytes);
            }
        }

        /** Frees everything. Later calls have no effect. */
        void close() {
            synchronized (WatchBudget.this) {
                free(heldBytes);
                closed = true;
            }
        }

        private void add(long bytes) {
            heldBytes += bytes;
            memory.acquire(bytes);
            if (heldByConnection.merge(connection, bytes, Long::sum) == 0) heldByConnection.remove(connection);
        }
    }

    /** @param connection equal for all streams of one connection */
    Account open(Object connection) {
        return new Account(connection);
    }
}
