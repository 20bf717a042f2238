package io.actd.fuzzing;

import com.google.protobuf.Message;
import io.actd.requests.RpcMethod;
import java.io.IOException;

/** Every input is well-formed, so the fuzzer spends its time on combinations of values and of requests. */
class ApplyFuzzTest extends RequestFuzzTarget {
    @Override
    protected byte[] encode(Message request) {
        return new byte[request.getSerializedSize()];
    }

    @Override
    protected <Q extends Message> Q decode(RpcMethod<Q> method, byte[] choices) throws IOException {
        return method.parser()
                .parseFrom(
                        MessageGenerator.generate(method.prototype(), choices).toByteString());
    }
}
