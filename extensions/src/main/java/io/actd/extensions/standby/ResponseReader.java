package io.actd.extensions.standby;

import com.google.protobuf.Message;
import io.actd.extensions.standby.source.SourceTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A stream of the source with its decoder. Confined to the actor of an {@link Attempt}. */
final class ResponseReader implements AutoCloseable {
    private final Attempt attempt;
    private final SourceTransport.Stream stream;
    private final ResponseDecoder decoder;
    private boolean isWaiting;
    private long waitingSinceNanos;

    ResponseReader(Attempt attempt, SourceTransport.Stream stream, ResponseDecoder decoder) {
        this.attempt = attempt;
        this.stream = stream;
        this.decoder = decoder;
    }

    void send(Message request, boolean isLast) {
        stream.send(request, isLast);
    }

    /** Returns the next part of a response, or null if {@link #fill} must run first. */
    ResponseDecoder.@Nullable Part next() {
        try {
            return decoder.next();
        } catch (IOException e) {
            throw new StandbyException(StandbyException.reason(e));
        }
    }

    /** Waits for more bytes. Returns false if the call has ended instead. */
    CompletionStage<Boolean> fill() {
        isWaiting = true;
        waitingSinceNanos = attempt.member.nanoTime();
        return attempt.await(stream.read()).thenApply(bytes -> {
            isWaiting = false;
            decoder.add(bytes);
            return !bytes.isEmpty();
        });
    }

    /** Returns whether the source has begun to send a response whose end {@link #next} has not returned. */
    boolean isInResponse() {
        return decoder.isInMessage();
    }

    /** Returns for how long {@link #fill} has been waiting. */
    Duration silence() {
        return isWaiting ? attempt.member.since(waitingSinceNanos) : Duration.ZERO;
    }

    @Override
    public void close() {
        stream.close();
    }
}
