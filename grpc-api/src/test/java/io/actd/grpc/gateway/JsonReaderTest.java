package io.actd.grpc.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.actd.protocol.api.HashResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.requests.RpcException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonReaderTest {
    private static final String LONG = "dnZ2".repeat(50_000);

    private static byte[] put(String value) {
        return (" \n{\"value\" : \"" + value + "\",\"key\":\"aw==\"}").getBytes(StandardCharsets.UTF_8);
    }

    private static ByteString read(String value) {
        return JsonReader.read(put(value), PutRequest.parser()).getValue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "aw==", "aw", "+/+/", "-_-_", "\\/AAA", "\\nAAAA"})
    void longValue_isDecodedLikeAShortOne(String end) {
        assertEquals(ByteString.copyFromUtf8("v".repeat(150_000)).concat(read(end)), read(LONG + end));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "aw=", "=", "aw==aw==", "\\\"AAA"})
    void longMalformedValue_isRejected(String end) {
        assertThrows(RpcException.class, () -> read(LONG + end));
    }

    private static int readUnsigned(String number) {
        var json = ("{\"hash\":" + number + "}").getBytes(StandardCharsets.UTF_8);
        return JsonReader.read(json, HashResponse.parser()).getHash();
    }

    @Test
    void unsigned32Bits_haveTheirOwnRange() {
        assertEquals("4294967295", Integer.toUnsignedString(readUnsigned("4294967295")));
        assertThrows(RpcException.class, () -> readUnsigned("4294967296"));
        assertThrows(RpcException.class, () -> readUnsigned("-1"));
    }

    @Test
    void longValue_takesLessHeapThanItsText() {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        var json = put(LONG);
        read(LONG); // loads the classes
        long before = threads.getCurrentThreadAllocatedBytes();
        JsonReader.read(json, PutRequest.parser());
        assertTrue(threads.getCurrentThreadAllocatedBytes() - before < json.length);
    }
}
