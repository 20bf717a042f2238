package io.actd.grpc.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import io.actd.fuzzing.RequestFuzzTarget;
import io.actd.grpc.call.NestedMessageCounter;
import io.actd.requests.RpcMethod;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.zip.GZIPOutputStream;
import org.apache.pekko.util.ByteString;

/** A request is a frame, or a message that is framed here, so that it can change its length. */
class GrpcRequestFuzzTest extends RequestFuzzTarget {
    @Override
    protected byte[] encode(Message request) throws IOException {
        if (request.getSerializedSize() > 0) return request.toByteArray();
        var compressed = new ByteArrayOutputStream();
        new GZIPOutputStream(compressed).close();
        var frame = FrameValidator.withPrefix(compressed.size(), compressed.toByteArray());
        frame[0] = 1;
        return frame;
    }

    @Override
    protected <Q extends Message> Q decode(RpcMethod<Q> method, byte[] bytes) throws IOException {
        boolean framed = bytes.length > 0 && bytes[0] >> 3 == 0; // no field has the number 0
        var body = ByteString.fromArray(framed ? bytes : FrameValidator.withPrefix(bytes.length, bytes));
        var message = FrameValidator.single(body, GrpcHeaders.GZIP, LIMITS.maxRequestBytes())
                .drop(FrameValidator.PREFIX_BYTES);
        var serializer = new Marshalling.RequestSerializer<>(method.parser());
        var request = serializer.deserialize(message);
        // A member counts only in messages that are larger than these.
        NestedMessageCounter.check(request.getDescriptorForType(), CodedInputStream.newInstance(message.toArray()));
        assertEquals(request, serializer.parse(request.toByteArray(), 0));
        return request;
    }
}
