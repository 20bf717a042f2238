package io.actd.grpc.rpc;

import io.actd.grpc.limit.RequestBuffer;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.requests.FlowStage;
import io.actd.requests.RpcException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.InHandler;
import org.apache.pekko.stream.stage.OutHandler;
import org.apache.pekko.stream.stage.TimerGraphStageLogic;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request body into messages and emits only valid ones, each as one uncompressed frame.
 *
 * <p>pekko-grpc's decoder trusts any declared length and decompresses without limit; this stage protects it from both.
 * An invalid frame fails the outlet with {@link RpcException}. After that, and after downstream has cancelled, the body
 * is still read and discarded up to a limit, because some clients read no response until they have sent their request.
 */
public final class FrameSplitter extends FlowStage<ByteString, ByteString> {
    /** How much of a rejected body is discarded before the stream is reset. */
    private static final long MAX_DISCARDED_BYTES = 16L << 20;

    private final String encoding;
    private final int maxBytes;
    private final long maxMessages;
    private final MemoryBudgets.Share requestMemory;
    private final Duration timeout;

    /**
     * Creates the stage for the body of one call.
     *
     * @param encoding {@code identity} or {@code gzip}
     * @param maxBytes the largest message, both compressed and uncompressed
     * @param maxMessages 1 for a unary call
     * @param requestMemory the memory budget for incomplete requests
     * @param timeout for the rest of a message, or of a unary request; after it the outlet fails with a
     *     {@link TimeoutException}
     */
    public FrameSplitter(
            String encoding, int maxBytes, long maxMessages, MemoryBudgets.Share requestMemory, Duration timeout) {
        this.timeout = timeout;
        this.requestMemory = requestMemory;
        this.encoding = encoding;
        this.maxBytes = maxBytes;
        this.maxMessages = maxMessages;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends TimerGraphStageLogic implements InHandler, OutHandler {
        private static final int UNKNOWN = -1;
        private static final String TIMER = "timeout";

        private final RequestBuffer pending = new RequestBuffer(requestMemory);
        private int length = UNKNOWN; // of the frame at the head of pending, once its prefix is here
        private long messages;
        private boolean rejected;
        private long discarded;

        /** A unary request stays in memory until the client half-closes. */
        private long deliveredBytes;

        Logic() {
            super(shape);
            setHandlers(in, out, this);
        }

        @Override
        public void onPush() {
            var bytes = grab(in);
            if (rejected) {
                discarded += bytes.length();
                if (discarded > MAX_DISCARDED_BYTES) completeStage();
                else pull(in);
                return;
            }
            pending.add(bytes);
            advance();
        }

        @Override
        public void onPull() {
            advance();
        }

        @Override
        public void onUpstreamFinish() {
            if (rejected) completeStage();
            else if (isAvailable(out)) advance();
        }

        @Override
        public void onDownstreamFinish(Throwable cause) {
            discardRest();
        }

        private void advance() {
            try {
                var frame = nextFrame();
                // A message that arrives in one piece needs no memory here, so other clients cannot make it fail.
                if (!pending.tryReserve(maxMessages == 1 ? deliveredBytes : 0)) {
                    throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
                }
                if (frame != null) push(out, frame);
                else if (!isClosed(in)) awaitMore();
                else if (pending.bytes().isEmpty()) completeStage();
                else throw FrameValidator.truncated();
            } catch (RpcException failure) {
                reject(failure);
            }
        }

        private void awaitMore() {
            if ((maxMessages == 1 || !pending.bytes().isEmpty()) && !isTimerActive(TIMER)) scheduleOnce(TIMER, timeout);
            pull(in);
        }

        @Override
        public void onTimer(Object key) {
            if (!rejected) reject(new TimeoutException());
        }

        private @Nullable ByteString nextFrame() {
            if (messages == maxMessages && !pending.bytes().isEmpty()) throw FrameValidator.tooManyMessages();
            if (length == UNKNOWN) {
                if (pending.bytes().length() < FrameValidator.PREFIX_BYTES) return null;
                length = (int) FrameValidator.checkedLength(pending.bytes(), maxBytes);
            }
            int frameBytes = FrameValidator.PREFIX_BYTES + length;
            if (pending.bytes().length() < frameBytes) return null;
            var bytes = pending.take(frameBytes);
            length = UNKNOWN;
            messages++;
            if (maxMessages > 1) cancelTimer(TIMER);
            var frame = FrameValidator.uncompressed(bytes, encoding, maxBytes);
            deliveredBytes = frame.length();
            return frame;
        }

        @Override
        public void postStop() {
            pending.clear();
        }

        private void reject(Exception failure) {
            fail(out, failure);
            discardRest();
        }

        private void discardRest() {
            rejected = true;
            pending.clear();
            if (isClosed(in)) completeStage();
            else if (!hasBeenPulled(in)) pull(in);
        }
    }
}
