package io.actd.grpc.call;

import com.google.protobuf.Descriptors.Descriptor;
import io.actd.persistence.state.ResponseReader;
import io.actd.protocol.EtcdError;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * The response of a unary call that is read from the store while it is sent.
 *
 * @param open returns the reader; runs on {@code executor}, as do all reads
 * @param write whether it is the response to a write that was applied; every failure is then {@link EtcdError#RESPONSE_DROPPED}
 * @param onSize receives the protobuf size of the response, in bytes, before it is sent
 */
public record ResponseSource(Supplier<ResponseReader> open, Executor executor, boolean write, IntConsumer onSize) {
    /** A wire format. */
    public interface Format {
        /** Returns the function that converts each {@link ResponseReader#next part} of a message of this type and length. */
        UnaryOperator<byte[]> encoder(Descriptor type, int sizeBytes);
    }

    /** Returns the bytes of the response, in elements that are not empty. */
    public Source<ByteString, NotUsed> source(Format format) {
        var source = IncrementalResponse.of(() -> begin(format), executor).filter(ByteString::nonEmpty);
        return write ? source.mapError(RuntimeException.class, ResponseSource::dropped) : source;
    }

    /** Returns the error for a write whose response could not be read. */
    static RpcException dropped(RuntimeException cause) {
        RpcException.of(cause); // logs an unexpected cause
        return new RpcException(EtcdError.RESPONSE_DROPPED);
    }

    private IncrementalResponse.PartReader<ByteString> begin(Format format) {
        var reader = open.get();
        try {
            long sizeBytes = reader.prepare();
            if (sizeBytes > Integer.MAX_VALUE) throw new RpcException(GrpcStatus.tooLarge(sizeBytes));
            onSize.accept((int) sizeBytes);
            var encoder = format.encoder(reader.skeleton().getDescriptorForType(), (int) sizeBytes);
            return new IncrementalResponse.PartReader<>(
                    () -> {
                        var part = reader.next();
                        return part == null ? null : ByteString.fromArrayUnsafe(encoder.apply(part));
                    },
                    reader::close);
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
    }
}
