package io.actd.api.call;

import io.actd.environment.Memory;
import io.actd.protocol.Refusal;
import java.io.Serial;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * A large answer that is complete and waits until its client takes it. Until then its bytes count as held memory, because a
 * client that does not read can leave many answers waiting.
 */
public final class WaitingAnswer implements Iterator<ByteString> {
    /** Shorter answers go to their connection whole, which counts them if they have to wait. */
    public static final int LEAST_BYTES = 32 << 10;

    /** There is no memory for the answer. */
    public static final class NoRoom extends RuntimeException {
        @Serial
        private static final long serialVersionUID = 1L;

        private NoRoom() {
            super("no room for an answer", null, false, false);
        }
    }

    private final ByteString first;
    private final ByteString last;
    private int taken;

    private WaitingAnswer(byte[] bytes) {
        // The connection asks for the last byte when it has sent the others. That byte is copied, so the array is free
        // then.
        this.last = ByteString.fromArray(bytes, bytes.length - 1, 1);
        this.first = ByteString.fromArrayUnsafe(bytes, 0, bytes.length - 1);
    }

    /**
     * Throws {@link NoRoom}.
     *
     * @param bytes more than {@link #LEAST_BYTES}; not to be changed any more
     * @param replies what answers may hold
     */
    public static Source<ByteString, NotUsed> of(byte[] bytes, Memory.Share replies) {
        long heldBytes = bytes.length;
        if (!replies.tryTake(heldBytes)) throw new NoRoom();
        var answer = new WaitingAnswer(bytes);
        var held = LongAnswer.FORGOTTEN.register(answer, () -> replies.free(heldBytes));
        return Source.fromIterator(() -> answer)
                .watchTermination((none, ended) -> {
                    // Scala's whenComplete would wake a thread of the common pool.
                    ended.whenCompleteAsync((done, failure) -> held.clean(), Runnable::run);
                    return none;
                })
                .backpressureTimeout(LongAnswer.PATIENCE)
                .mapError(BackpressureTimeoutException.class, e -> new RpcFailure(Refusal.DEADLINE_EXCEEDED));
    }

    @Override
    public boolean hasNext() {
        return taken < 2;
    }

    @Override
    public ByteString next() {
        return switch (taken++) {
            case 0 -> first;
            case 1 -> last;
            default -> throw new NoSuchElementException();
        };
    }
}
