package io.actd.grpc.call;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.util.ByteString;

/** Reads the body of a request on demand, without a Pekko stream. */
public interface ChunkReader {
    /** Reads the next bytes, and completes empty at the end of the body. Only one read may be pending. */
    CompletionStage<Optional<ByteString>> read();

    /** Drops the rest of the body, which may reset its stream. */
    void cancel();
}
