package io.actd.grpc.gateway;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.actd.fuzzing.RequestFuzzTarget;
import io.actd.requests.RpcMethod;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Requests and responses must survive a round trip through protobuf's own JSON format. */
class JsonRequestFuzzTest extends RequestFuzzTarget {
    @Override
    protected byte[] encode(Message request) throws IOException {
        return JsonFormat.printer()
                .includingDefaultValueFields()
                .omittingInsignificantWhitespace()
                .print(request)
                .getBytes(StandardCharsets.UTF_8);
    }

    @Override
    protected <Q extends Message> Q decode(RpcMethod<Q> method, byte[] bytes) {
        var request = JsonReader.read(bytes, method.parser());
        assertEquals(request, assertDoesNotThrow(() -> JsonReader.read(encode(request), method.parser())));
        return request;
    }

    @Override
    protected void checkResponse(Message response) throws IOException {
        var parsed = response.newBuilderForType();
        JsonFormat.parser().merge(new String(JsonWriter.message(response), StandardCharsets.UTF_8), parsed);
        assertEquals(response, parsed.build());
    }
}
