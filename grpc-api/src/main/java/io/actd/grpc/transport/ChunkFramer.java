package io.actd.grpc.transport;

import io.actd.actors.request.MessagePart;
import org.apache.pekko.util.ByteString;

/**
 * Frames each message of a response as one HTTP/1.1 chunk (RFC 9112 §7.1), because some clients parse each chunk on its own. Netty's
 * encoder needs a whole chunk in memory. One thread at a time.
 */
final class ChunkFramer {
    private static final ByteString CRLF = ByteString.fromString("\r\n");

    /** What the open chunk still lacks; 0 between chunks. */
    private long missingBytes;

    /** @throws IllegalStateException if a message does not have its announced length; the connection must then be closed */
    ByteString frame(MessagePart part) {
        var bytes = part.bytes();
        if (part.isFirst()) {
            if (missingBytes > 0) throw new IllegalStateException("the stream failed within a message");
            missingBytes = part.messageBytes();
            bytes = ByteString.fromString(Long.toHexString(missingBytes))
                    .concat(CRLF)
                    .concat(bytes);
        }
        missingBytes -= part.bytes().length();
        if (missingBytes < 0) throw new IllegalStateException("a message is longer than its chunk");
        return missingBytes == 0 ? bytes.concat(CRLF) : bytes;
    }
}
