package io.actd.grpc.call;

import com.google.protobuf.Message;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** One message of a response stream, before it is encoded. */
public sealed interface StreamMessage {
    /** The largest part of a response that is sent in parts. */
    int PART_BYTES = 16 << 10;

    /** Wraps a message that is in memory. A large one is sent in parts. */
    static StreamMessage of(Message message) {
        int size = message.getSerializedSize();
        return size <= PART_BYTES
                ? new Whole(message)
                : new InParts(size, encoding -> parts(encoding.message(message)));
    }

    /** Copies, because a view that waits in the connection would keep all bytes alive after their memory was freed. */
    private static Source<ByteString, NotUsed> parts(ByteString bytes) {
        return Source.unfold(
                bytes,
                rest -> rest.isEmpty()
                        ? Optional.empty()
                        : Optional.of(Pair.create(
                                rest.drop(PART_BYTES), rest.take(PART_BYTES).compact())));
    }

    /** Returns the protobuf size of the message. */
    int sizeBytes();

    /** Returns the wire encoding of the message. */
    Source<ByteString, NotUsed> encode(StreamEncoding encoding);

    /** A message that is encoded at once. */
    record Whole(Message message) implements StreamMessage {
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
            implements StreamMessage {
        @Override
        public Source<ByteString, NotUsed> encode(StreamEncoding encoding) {
            return parts.apply(encoding);
        }
    }
}
