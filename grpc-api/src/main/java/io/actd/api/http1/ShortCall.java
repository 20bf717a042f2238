package io.actd.api.http1;

import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSession;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.apache.pekko.http.javadsl.model.SslSessionInfo;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.headers.RawRequestURI;
import org.apache.pekko.http.scaladsl.model.IllegalUriException;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The head of a short call: a POST to the gateway in HTTP/1.1 that states its length, and asks nothing special of the connection.
 * Clients repeat their heads, so an instance also reads the calls that differ only in their bodies.
 */
final class ShortCall {
    /** Of head and body together. */
    static final int MAX_BYTES = 16 << 10;

    private static final int MOST_DIGITS = 5;
    private static final String FIELD = "([A-Za-z0-9-]{1,64}+): ([ -~]{1,4096}+)\r\n";
    private static final Pattern FIELDS = Pattern.compile(FIELD);
    private static final Pattern HEAD =
            Pattern.compile("POST (/v3(?:/[a-z]{1,32}+){1,4}) HTTP/1\\.1\r\n(?:" + FIELD + "){2,32}\r\n");
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._:\\[\\]-]++");
    private static final Set<String> SPECIAL = Set.of("transfer-encoding", "expect", "upgrade");

    // The head without the value of Content-Length.
    private final byte[] beforeLength;
    private final byte[] afterLength;

    private final HttpRequest request;
    private final ContentType type;

    private ShortCall(byte[] beforeLength, byte[] afterLength, HttpRequest request, ContentType type) {
        this.beforeLength = beforeLength;
        this.afterLength = afterLength;
        this.request = request;
        this.type = type;
    }

    /**
     * Null unless the bytes begin with the whole head of a short call.
     *
     * @param session null without TLS
     */
    static @Nullable ShortCall parse(byte[] bytes, InetSocketAddress client, @Nullable SSLSession session) {
        var head = HEAD.matcher(new String(bytes, 0, Math.min(bytes.length, MAX_BYTES), StandardCharsets.ISO_8859_1));
        if (!head.lookingAt()) return null;
        var values = new HashMap<String, String>();
        var headers = new ArrayList<HttpHeader>(List.of(RawRequestURI.create(head.group(1))));
        MatchResult length = null;
        for (var field = FIELDS.matcher(head.group()); field.find(); ) {
            var name = field.group(1).toLowerCase(Locale.ROOT);
            var value = field.group(2).strip();
            if (SPECIAL.contains(name) || values.put(name, value) != null) return null;
            if (name.equals("content-length")) length = field.toMatchResult();
            else headers.add(RawHeader.create(name, value));
        }
        var host = values.getOrDefault("host", "");
        if (length == null || !HOST.matcher(host).matches()) return null;
        if (!values.getOrDefault("connection", "keep-alive").equalsIgnoreCase("keep-alive")) return null;
        var blank = HttpRequest.create().addAttribute(AttributeKeys.remoteAddress, RemoteAddress.create(client));
        if (session != null) blank = blank.addAttribute(AttributeKeys.sslSession, SslSessionInfo.create(session));
        try {
            var type = values.get("content-type");
            return new ShortCall(
                    Arrays.copyOf(bytes, length.start(2)),
                    Arrays.copyOfRange(bytes, length.end(2), head.end()),
                    blank.withMethod(HttpMethods.POST)
                            .withUri((session != null ? "https://" : "http://") + host + head.group(1))
                            .withHeaders(headers),
                    type == null ? ContentTypes.APPLICATION_OCTET_STREAM : ContentTypes.parse(type));
        } catch (IllegalUriException | IllegalArgumentException | NoSuchElementException malformed) {
            return null;
        }
    }

    /** The bytes of a call from {@code start} up to {@code end} are its body. They may not have arrived yet. */
    record Body(int start, int end) {}

    /** Null unless the bytes begin with this head, and the call is short. */
    @Nullable
    Body body(byte[] bytes) {
        if (!has(bytes, 0, beforeLength)) return null;
        int at = beforeLength.length;
        int length = 0;
        for (int end = Math.min(bytes.length, at + MOST_DIGITS);
                at < end && bytes[at] >= '0' && bytes[at] <= '9';
                at++) {
            length = length * 10 + bytes[at] - '0';
        }
        int start = at + afterLength.length;
        return at > beforeLength.length && has(bytes, at, afterLength) && start + length <= MAX_BYTES
                ? new Body(start, start + length)
                : null;
    }

    private static boolean has(byte[] bytes, int at, byte[] part) {
        return at + part.length <= bytes.length && Arrays.equals(bytes, at, at + part.length, part, 0, part.length);
    }

    HttpRequest request(ByteString body) {
        return request.withEntity(HttpEntities.create(type, body));
    }
}
