package io.actd.grpc.rpc;

import com.google.common.util.concurrent.MoreExecutors;
import io.actd.grpc.call.ChunkReader;
import io.actd.grpc.limit.RequestBuffer;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Limit;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.Stages;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request body into messages, and decodes the valid ones. Thread-safe.
 *
 * <p>pekko-grpc's decoder trusts any declared length and decompresses without limit; this class protects it from both.
 * After an invalid frame, and after {@link #close}, the body is still read and discarded up to a limit, because some
 * clients read no response until they have sent their request.
 */
final class FrameReader<T> {
    /**
     * What the readers of a member share.
     *
     * @param decoder runs what would take too long on an event loop
     * @param timeout for the rest of a message, or of a unary request
     */
    record Context(RequestProcessor processor, Executor decoder, Duration timeout) {}

    /**
     * What a body may contain.
     *
     * @param encoding {@code identity} or {@code gzip}
     * @param maxBytes the largest message, both compressed and uncompressed
     * @param unary whether there may be only one message
     */
    record Format(String encoding, int maxBytes, boolean unary) {}

    /** How much of a rejected body is discarded before the stream is reset. */
    private static final long MAX_DISCARDED_BYTES = 16L << 20;

    /** A larger frame is decoded on the pool, and is charged while it waits there. */
    private static final int SMALL_FRAME_BYTES = 16 << 10;

    private final Context context;
    private final Format format;
    private final Function<ByteString, T> decode;
    private final ChunkReader chunks;
    private final Object client;

    /** Runs everything that uses the fields below, one task at a time. */
    private final Executor steps = MoreExecutors.newSequentialExecutor(MoreExecutors.directExecutor());

    private final RequestBuffer pending;
    private @Nullable CompletableFuture<Optional<T>> demand;
    private @Nullable Cancellable timer;
    private boolean hasMessage;
    private boolean reading;
    private boolean decoding;
    private boolean ended;
    private @Nullable RpcException failure;
    private long discardedBytes;

    /** The frame that has left {@link #pending}, but is being decoded or waits for the half-close of a unary call. */
    private long heldBytes;

    /**
     * Creates the reader for the body of one call.
     *
     * @param decode gets one uncompressed frame, and may throw {@link RpcException}
     */
    FrameReader(Context context, GrpcRequest request, Format format, Function<ByteString, T> decode) {
        this.context = context;
        this.format = format;
        this.decode = decode;
        this.chunks = request.chunks();
        var origin = request.origin();
        this.client = Objects.requireNonNullElse(origin.address(), "");
        var memory = Objects.requireNonNullElse(origin.memory(), context.processor.memory());
        var budget = MemoryBudgets.Budget.REQUESTS;
        this.pending = new RequestBuffer(format.unary ? memory.of(budget) : memory.forStream(budget));
    }

    /**
     * Reads the next message. Only one read may be pending.
     *
     * @return completes empty at the end of the body, or fails with {@link RpcException}
     */
    CompletableFuture<Optional<T>> read() {
        var next = new CompletableFuture<Optional<T>>();
        step(() -> {
            demand = next;
            advance();
        });
        return next;
    }

    /** Frees the memory, and discards the rest of the body. A pending read never completes. May be repeated. */
    void close() {
        step(() -> {
            demand = null;
            reject(new RpcException(GrpcStatus.CONTEXT_CANCELED));
        });
    }

    private void step(Runnable step) {
        steps.execute(() -> {
            try {
                step.run();
            } catch (RuntimeException | StackOverflowError e) {
                reject(RpcException.of(e));
            }
        });
    }

    private void advance() {
        if (failure != null) {
            reject(failure);
            return;
        }
        var frame = takeFrame();
        if (frame != null) {
            decode(frame);
        } else if (!ended) {
            reserve();
            if (timer == null && (format.unary || !pending.bytes().isEmpty())) startTimer();
            readChunk();
        } else if (pending.bytes().isEmpty()) {
            stopTimer();
            pending.clear();
            deliver(Optional.empty());
        } else {
            throw FrameValidator.truncated();
        }
    }

    private @Nullable ByteString takeFrame() {
        var bytes = pending.bytes();
        if (format.unary && hasMessage && !bytes.isEmpty()) throw FrameValidator.tooManyMessages();
        if (bytes.length() < FrameValidator.PREFIX_BYTES) return null;
        long frameBytes = FrameValidator.PREFIX_BYTES + FrameValidator.checkedLength(bytes, format.maxBytes);
        return bytes.length() < frameBytes ? null : pending.take((int) frameBytes);
    }

    private void decode(ByteString frame) {
        hasMessage = true;
        if (!format.unary) stopTimer();
        boolean small = frame.length() <= SMALL_FRAME_BYTES;
        if (small && frame.apply(0) == 0) {
            onDecoded(decode.apply(frame), frame.length());
            return;
        }
        heldBytes = small ? 0 : frame.length();
        reserve();
        // A few bytes can take milliseconds to decompress.
        CompletableFuture.supplyAsync(
                        () -> {
                            var plain = FrameValidator.uncompressed(frame, format.encoding, format.maxBytes);
                            T message = decode.apply(plain);
                            return (Runnable) () -> onDecoded(message, plain.length());
                        },
                        context.decoder)
                .whenComplete((onSuccess, invalid) -> step(() -> {
                    decoding = false;
                    if (failure == null && invalid == null) onSuccess.run();
                    else reject(failure != null ? failure : RpcException.of(invalid));
                }));
        decoding = true;
    }

    private void onDecoded(T message, int frameBytes) {
        heldBytes = format.unary ? frameBytes : 0;
        reserve();
        deliver(Optional.of(message));
    }

    /** A message of a stream that arrives in one piece needs no memory here, so other clients cannot make it fail. */
    private void reserve() {
        if (!pending.tryReserve(heldBytes)) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
    }

    private void deliver(Optional<T> message) {
        var waiting = Objects.requireNonNull(demand);
        demand = null;
        waiting.complete(message);
    }

    private void readChunk() {
        if (reading) return;
        reading = true;
        Stages.onOutcome(
                chunks.read(),
                (chunk, broken) -> step(() -> {
                    reading = false;
                    ended = broken != null || chunk.isEmpty();
                    if (broken instanceof TimeoutException) onTimeout();
                    else if (broken instanceof RpcException known) reject(known);
                    else if (broken != null) reject(new RpcException(GrpcStatus.CONTEXT_CANCELED));
                    else onChunk(chunk.orElse(ByteString.emptyByteString()));
                }));
    }

    private void onChunk(ByteString chunk) {
        if (failure != null) discardedBytes += chunk.length();
        else if (!chunk.isEmpty()) pending.add(chunk);
        advance();
    }

    private void onTimeout() {
        if (failure != null) return;
        context.processor.limits().onExceeded(Limit.BODY, client);
        reject(new RpcException(EtcdError.DEADLINE_EXCEEDED));
    }

    private void startTimer() {
        var system = context.processor.system();
        Runnable expire = () -> step(() -> {
            if (timer != null) onTimeout();
        });
        timer = system.scheduler().scheduleOnce(context.timeout, expire, system.executionContext());
    }

    private void stopTimer() {
        if (timer != null) timer.cancel();
        timer = null;
    }

    /** Fails this read and all later ones, and goes on discarding the body. */
    private void reject(RpcException cause) {
        if (failure == null) failure = cause;
        stopTimer();
        if (!decoding) pending.clear();
        var waiting = demand;
        demand = null;
        if (waiting != null) waiting.completeExceptionally(failure);
        if (discardedBytes > MAX_DISCARDED_BYTES) chunks.cancel();
        else if (!ended) readChunk();
    }
}
