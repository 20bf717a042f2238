package io.actd.extensions.plainhttp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.ByteString;
import io.actd.fuzzing.FuzzTarget;
import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends HTTP/1.1 to a member. An input has the method and the target after the API's path, header lines, an empty line
 * and the body.
 */
class PlainApiFuzzTest extends FuzzTarget {
    private static final Pattern INPUT = Pattern.compile("(?s)(\\w+) ([^\n]*)(.*?)(?:\n\n(.*))?");
    private static final Pattern ETAG = Pattern.compile("(?i)etag: \"(\\d+)\"");

    /** A member on a slow machine may answer any request with these. */
    private static final Set<Integer> OVERLOADED = Set.of(429, 503, 504);

    private Actd member;

    private record Response(int status, String head, String body) {}

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        member = Actd.start(MemberFlags.of("a", directory, "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free()));
    }

    @AfterAll
    void stop() {
        member.close();
    }

    @Override
    protected int slowMutations() {
        return 300;
    }

    @Override
    protected List<byte[]> seeds() {
        return texts(
                "PUT " + PercentEncoding.encode(ByteString.copyFrom(bytes("a/../\377 ?"))) + "\n\nvalue",
                "PUT a/b?ttl=24h&sequential\n\nvalue",
                "PUT a/b?cas=0\nIf-None-Match: *\nIf-Match: \"2\"\nContent-Type: text/plain; charset=utf-8\n\nvalue",
                "PUT a/b\nactd-ttl: 600\nactd-sequential: false\nAuthorization: Basic YTpi\n\nvalue",
                "GET a/b?revision=1\nOrigin: http://a\nactd-request-id: 1700000000000-a",
                "HEAD a/b\ntraceparent: 00-0123456789abcdef0123456789abcdef-0123456789abcdef-01",
                "DELETE a/b?cas=2",
                "DELETE a/?recurse");
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        var parts = INPUT.matcher(text(input));
        if (!parts.matches() || parts.group(1).startsWith("PRI")) return false; // that would select HTTP/2
        var target = parts.group(2);
        var body = Objects.requireNonNullElse(parts.group(4), "");
        var response = send(parts.group(1), target, parts.group(3), body);
        var etag = ETAG.matcher(response.head);
        // Headers could make it a retry, or change the meaning of the body.
        if (parts.group(1).equals("PUT") && parts.group(3).isEmpty() && response.status == 200 && etag.find()) {
            var read = send("GET", target.split("[?\\s]", 2)[0] + "?revision=" + etag.group(1), "", "");
            if (!OVERLOADED.contains(read.status)) assertEquals("200 " + body, read.status + " " + read.body);
        }
        return response.status != 400;
    }

    private Response send(String method, String target, String headers, String body) throws IOException {
        try (var socket = new Socket(
                "127.0.0.1", URI.create(member.clientUrls().getFirst()).getPort())) {
            socket.setSoLinger(true, 0); // or the local ports would run out
            socket.setSoTimeout(90_000);
            var head = method + " " + PlainApi.PATH + target + " HTTP/1.1\nHost: localhost\nContent-Length: "
                    + body.length() + headers + "\n\n";
            socket.getOutputStream().write(bytes(head.replace("\n", "\r\n") + body));
            var response = read(socket, method);
            assertNotEquals(500, response.status, response::toString);
            return response;
        }
    }

    private static Response read(Socket socket, String method) throws IOException {
        var in = new BufferedInputStream(socket.getInputStream());
        var head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = in.read();
            assertNotEquals(-1, next, "the member closed the connection without a response");
            head.append((char) next);
        }
        var length = Pattern.compile("(?im)^content-length: (\\d+)").matcher(head);
        var body = in.readNBytes(!method.equals("HEAD") && length.find() ? Integer.parseInt(length.group(1)) : 0);
        return new Response(Integer.parseInt(head.toString().split(" ")[1]), head.toString(), text(body));
    }
}
