package io.actd.requests;

import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Consecutive bytes of an encoded message, for a transport that sends the length of a message first.
 *
 * @param bytes not empty
 * @param messageBytes the length of the whole encoding in its first part, and 0 in the others
 */
public record MessagePart(ByteString bytes, long messageBytes) {
    /** Returns the only part of a message. */
    public static MessagePart whole(ByteString message) {
        return new MessagePart(message, message.length());
    }

    static Source<MessagePart, NotUsed> of(Source<ByteString, NotUsed> chunks, long messageBytes) {
        return chunks.zipWithIndex()
                .map(chunk -> new MessagePart(chunk.first(), chunk.second() == 0 ? messageBytes : 0));
    }

    public boolean isFirst() {
        return messageBytes > 0;
    }
}
