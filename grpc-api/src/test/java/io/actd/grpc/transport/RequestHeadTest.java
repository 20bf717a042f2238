package io.actd.grpc.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.requests.Caller;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.List;
import java.util.Map;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpProtocol;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.HttpProtocols;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Errors have the texts of etcd 3.7.1. */
class RequestHeadTest {
    private static HttpRequest convert(String method, String target, String ca, String type)
            throws RequestHead.RejectedException {
        var template = HttpRequest.create()
                .withProtocol((HttpProtocol) HttpProtocols.getForKey("HTTP/2.0").get());
        return new RequestHead(method, target, ca, List.of(Map.entry("content-type", type)))
                .toRequest(
                        template,
                        Caller.MEMBER.origin(),
                        new RequestClassifier.Route(Priority.NORMAL, 0),
                        parsed -> HttpEntities.create(parsed, new byte[0]));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "POST | /a.B/C       | application/grpc      | /a.B/C",
                "POST | /a.B/C       | application/grpc+json | /a.B/C",
                "POST | /a.B/C?x=%zz | application/grpc;     | /a.B/C%3Fx=%25zz",
                "POST | a.B/C        | application/grpc      | 200 malformed method name: \"a.B/C\"",
                "POST | /C           | application/grpc      | 200 malformed method name: \"/C\"",
                "BREW | /a.B/C       | application/grpc      | 405 Received a HEADERS"
                        + " frame with :method \"BREW\" which should be POST",
                "GET  | /health?x=1  | ///                   | /health?x=1",
                "BREW | /            | text/plain            | 501 unknown HTTP method BREW",
            })
    void request_isConvertedOrRejected(String method, String target, String type, String expected) {
        try {
            assertEquals(
                    expected,
                    convert(method, target, "h", type).getUri().toRelative().toString());
        } catch (RequestHead.RejectedException e) {
            assertEquals(expected, e.response.status().intValue() + " " + e.getMessage());
        }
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
        assertEquals(host, convert("GET", "/health", ca, "").getUri().host().address());
    }
}
