package io.actd.api.call;

import com.google.protobuf.Message;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** One message of a response stream, before it is encoded. */
public sealed interface StreamResponse {
    /** Its size in Protocol Buffers. */
    int sizeBytes();

    /** Its bytes on the wire. */
    Source<ByteString, NotUsed> encode(StreamEncoding encoding);

    /** A message that is encoded at once. */
    record Whole(Message message) implements StreamResponse {
        @Override
        public int sizeBytes() {
            return message.getSerializedSize();
        }

        @Override
        public Source<ByteString, NotUsed> encode(StreamEncoding encoding) {
            return Source.single(encoding.message(message));
        }
    }

    /** A message that is handed to the connection in parts, as fast as the client reads. */
    record InParts(int sizeBytes, Function<StreamEncoding, Source<ByteString, NotUsed>> parts)
            implements StreamResponse {
        @Override
        public Source<ByteString, NotUsed> encode(StreamEncoding encoding) {
            return parts.apply(encoding);
        }
    }
}
