package io.actd.requests;

import io.actd.statemachine.operation.Operation;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** An operation with a stream of responses. */
public interface StreamOperation extends Operation {
    /** The heap that an open stream uses apart from its messages. */
    long STREAM_BYTES = 12 << 10;

    /**
     * Returns the responses. The source may never be materialized, so anything that is acquired earlier must be
     * released {@link Call#onClose with the call}, and the memory of responses {@link Call#releaseWhenSent after them}.
     */
    Source<ResponseBody, NotUsed> open(Call call);

    /** Returns false if the stream ends by itself, so that a stopping member finishes it like a unary call. */
    boolean isEndless();
}
