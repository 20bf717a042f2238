package io.actd.grpc.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.requests.Caller;
import io.actd.requests.RpcException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the metadata of a call are read. */
class HeadersTest {
    private static Caller read(String... namesAndValues) {
        var headers = new GrpcHeaders();
        for (int i = 0; i < namesAndValues.length; i += 2) headers.add(namesAndValues[i], namesAndValues[i + 1]);
        return headers.caller(Caller.MEMBER.origin(), null);
    }

    @Test
    void hasLeader_requiresFirstValueToBeExactlyTrue() { // spec MD-2
        assertTrue(read("hasleader", "true").requireLeader());
        assertFalse(read("hasleader", "True").requireLeader());
        assertFalse(read("hasleader", "false", "hasleader", "true").requireLeader());
    }

    @Test
    void tokenHeader_takesPrecedenceOverAuthorization() { // spec A-18
        assertNull(token("x", "y"));
        assertEquals("a.1", token("authorization", "b.2", "token", "a.1", "token", "c.3"));
        assertEquals("b.2", token("authorization", "Bearer b.2"));
        assertEquals("bearer b.2", token("token", "bearer b.2"));
        assertEquals("", token("authorization", "b.2", "token", ""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"5", "S", "5s", "-1S", "123456789S"})
    void malformedTimeout_isRejected(String text) {
        assertThrows(RpcException.class, () -> read("grpc-timeout", text));
    }

    @Test
    void clientApiVersion_mustBeUtf8() { // spec O-1
        assertTrue(read("client-api-version", "3.6").apiVersionIsUtf8());
        var bytes = "3.6-grün".getBytes(StandardCharsets.UTF_8);
        var version = new String(bytes, StandardCharsets.ISO_8859_1);
        assertTrue(read("client-api-version", version).apiVersionIsUtf8());
        assertFalse(read("client-api-version", "3.6\u00ff").apiVersionIsUtf8());
        assertFalse(read("client-api-version", "3.6\ufffd").apiVersionIsUtf8());
    }

    @Test
    void statusMessages_arePercentEncoded() {
        assertEquals("etcdserver: no leader", GrpcResponses.percentEncoded("etcdserver: no leader"));
        assertEquals("100%25 gr%C3%BCn%0A", GrpcResponses.percentEncoded("100% grün\n"));
    }

    private static String token(String... headers) {
        return ((Caller.Credentials.Presented) read(headers).credentials()).token;
    }
}
