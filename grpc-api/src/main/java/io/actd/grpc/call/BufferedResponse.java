package io.actd.grpc.call;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import java.io.Serial;
import java.lang.ref.Cleaner;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * A large, fully encoded response that waits for its client to read it. Until then its bytes count against the memory
 * budget, because a client that does not read can leave many responses pending.
 */
public final class BufferedResponse implements Iterator<ByteString> {
    /** Responses up to this size go straight to their connection, which accounts for them if they have to wait. */
    public static final int THRESHOLD_BYTES = 32 << 10;

    /** The memory budget has no capacity for the response. */
    public static final class BudgetExhaustedException extends RuntimeException {
        @Serial
        private static final long serialVersionUID = 1L;

        private BudgetExhaustedException() {
            super("memory budget for responses is exhausted", null, false, false);
        }
    }

    /**
     * An attribute of a strict response that frees its memory. The connection runs it once it has sent or dropped the
     * bytes, or accounts for them itself.
     */
    public static final AttributeKey<Runnable> RELEASE = AttributeKey.create("release", Runnable.class);

    private final ByteString first;
    private final ByteString last;
    private int emitted;

    private BufferedResponse(byte[] bytes) {
        // The connection pulls the last byte once it has sent the others. That byte is a copy, so the array is
        // unreachable by then.
        this.last = ByteString.fromArray(bytes, bytes.length - 1, 1);
        this.first = ByteString.fromArrayUnsafe(bytes, 0, bytes.length - 1);
    }

    /**
     * Returns a source of the bytes, which holds their memory until it terminates.
     *
     * @param bytes more than {@link #THRESHOLD_BYTES}; must not be modified afterwards
     * @param responseMemory the memory budget for responses
     * @throws BudgetExhaustedException if the budget is exhausted
     */
    public static Source<ByteString, NotUsed> of(byte[] bytes, MemoryBudgets.Share responseMemory) {
        var response = new BufferedResponse(bytes);
        var held = reserve(response, bytes.length, responseMemory);
        return Source.fromIterator(() -> response)
                .watchTermination((none, terminated) -> {
                    // Scala's whenComplete would wake a thread of the common pool.
                    terminated.whenCompleteAsync((done, failure) -> held.clean(), Runnable::run);
                    return none;
                })
                .backpressureTimeout(IncrementalResponse.STALL_TIMEOUT)
                .mapError(BackpressureTimeoutException.class, e -> new RpcException(EtcdError.DEADLINE_EXCEEDED));
    }

    /**
     * Reserves memory for a strict response, and returns the value of its {@link #RELEASE} attribute.
     *
     * @throws BudgetExhaustedException if the budget is exhausted
     */
    public static Runnable reserve(int bytes, MemoryBudgets.Share responseMemory) {
        return new Runnable() {
            private final Cleaner.Cleanable held = reserve(this, bytes, responseMemory);

            @Override
            public void run() {
                held.clean();
            }
        };
    }

    private static Cleaner.Cleanable reserve(Object owner, long bytes, MemoryBudgets.Share responseMemory) {
        if (!responseMemory.tryAcquire(bytes)) throw new BudgetExhaustedException();
        return IncrementalResponse.CLEANER.register(owner, () -> responseMemory.release(bytes));
    }

    @Override
    public boolean hasNext() {
        return emitted < 2;
    }

    @Override
    public ByteString next() {
        return switch (emitted++) {
            case 0 -> first;
            case 1 -> last;
            default -> throw new NoSuchElementException();
        };
    }
}
