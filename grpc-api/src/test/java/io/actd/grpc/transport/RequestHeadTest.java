package io.actd.grpc.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.requests.Caller;
import java.util.List;
import java.util.Map;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Errors have the texts of etcd 3.7.1. */
class RequestHeadTest {
    private static RequestHead head(String method, String target, String authority, String type) {
        return new RequestHead(method, target, authority, type, true, List.of(Map.entry("content-type", type)));
    }

    private static HttpRequest convert(RequestHead head) throws RequestHead.RejectedException {
        return head.toRequest(
                HttpRequest.create(), Caller.MEMBER.origin(), parsed -> HttpEntities.create(parsed, new byte[0]));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "POST | /a.B/C       | application/grpc      | call /a.B/C",
                "POST | /a.B/C       | application/grpc+json | call /a.B/C",
                "POST | /a.B/C?x=%zz | application/grpc;     | call /a.B/C?x=%zz",
                "POST | /a.B/C       | application/grpc-web  | /a.B/C",
                "BREW | /a.B/C       | application/grpc      | 405 Received a HEADERS"
                        + " frame with :method \"BREW\" which should be POST",
                "GET  | /health?x=1  | ///                   | /health?x=1",
                "BREW | /            | text/plain            | 501 unknown HTTP method BREW",
            })
    void request_isConvertedOrRejected(String method, String target, String type, String expected) {
        var head = head(method, target, "h", type);
        try {
            if (head.isGrpc()) head.grpcHeaders();
            var converted = head.isGrpc()
                    ? "call " + head.path()
                    : convert(head).getUri().toRelative().toString();
            assertEquals(expected, converted);
        } catch (RequestHead.RejectedException e) {
            assertEquals(expected, e.response.status().intValue() + " " + e.getMessage());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"application/grpc", "application/json"})
    void tokenAndTimeout_areKnownBeforeTheBodyInAnyCase(String type) {
        var fields = List.of(Map.entry("Authorization", "a.1"), Map.entry("Grpc-Timeout", "5m"));
        var head = new RequestHead("POST", "/a.B/C", "h", type, true, fields);
        assertEquals("a.1", head.token());
        assertEquals(5_000_000, head.timeoutNanos());
    }

    @ParameterizedTest
    @CsvSource({
        "etcd.example:2379, etcd.example",
        "[::1]:2379, ::1",
        "'two words', unknown.invalid",
        "host:port, unknown.invalid",
        ", unknown.invalid"
    })
    void anyAuthority_isServed(String ca, String host) throws Exception {
        assertEquals(
                host, convert(head("GET", "/health", ca, "")).getUri().host().address());
    }
}
