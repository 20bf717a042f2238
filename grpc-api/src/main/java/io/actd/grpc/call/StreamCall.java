package io.actd.grpc.call;

import com.google.protobuf.Message;
import io.grpc.Context;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The context of a call with a stream of responses. Thread-safe. */
public final class StreamCall {
    static final Context.Key<StreamCall> KEY = Context.key("stream-call");

    private record Attached(Message head, StreamMessage.InParts response) {}

    private final Caller caller;
    private volatile @Nullable Attached attached;

    StreamCall(Caller caller) {
        this.caller = caller;
    }

    /** The call whose service method is running on this thread. */
    public static StreamCall current() {
        return Objects.requireNonNull(KEY.get(), "not within a streaming method");
    }

    /** Returns the client and its request metadata. */
    public Caller caller() {
        return caller;
    }

    /**
     * Sends {@code response}, which is too large for memory, when the method's stream emits {@code head}. The stream must emit
     * it before the next one is attached.
     *
     * @return {@code head}
     */
    public <R extends Message> R attach(R head, StreamMessage.InParts response) {
        attached = new Attached(head, response);
        return head;
    }

    /** What to send for a message that the method's stream has emitted. */
    @SuppressWarnings("ReferenceEquality") // an equal message is another response
    StreamMessage resolve(Message message) {
        var large = attached;
        if (large == null || large.head() != message) return StreamMessage.of(message);
        attached = null;
        return large.response();
    }
}
