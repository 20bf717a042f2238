package io.actd.api.http1;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.scaladsl.model.DateTime;
import org.apache.pekko.http.scaladsl.model.HttpEntity;
import org.apache.pekko.http.scaladsl.model.HttpHeader;
import org.apache.pekko.http.scaladsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;

/** Writes the successful answer to a {@link ShortCall}, if it is complete JSON. Thread-safe. */
final class ShortAnswer {
    /** The bytes up to the value of Content-Length. Nearly all answers of a second have the same. */
    private record Head(Seq<HttpHeader> headers, long second, ByteString bytes) {}

    private volatile @Nullable Head last;

    /** Null for any other response. */
    @Nullable
    ByteString write(HttpResponse response) {
        if (response.status().intValue() != 200
                || !(response.entity() instanceof HttpEntity.Strict body)
                || !body.contentType().equals(ContentTypes.APPLICATION_JSON)) return null;
        var head = head(response.headers());
        var length = (body.data().length() + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII);
        var whole =
                ByteBuffer.allocate(head.length() + length.length + body.data().length());
        head.copyToBuffer(whole);
        body.data().copyToBuffer(whole.put(length));
        return ByteString.fromArrayUnsafe(whole.array());
    }

    private ByteString head(Seq<HttpHeader> headers) {
        long second = System.currentTimeMillis() / 1000;
        var head = last;
        if (head == null || head.second != second || !head.headers.equals(headers)) {
            var text = new StringBuilder("HTTP/1.1 200 OK\r\n");
            headers.foreach(header -> text.append(header.name())
                    .append(": ")
                    .append(header.value())
                    .append("\r\n"));
            text.append("Date: ").append(DateTime.apply(second * 1000).toRfc1123DateTimeString());
            text.append("\r\nContent-Type: application/json\r\nContent-Length: ");
            head = new Head(headers, second, ByteString.fromString(text.toString()));
            last = head;
        }
        return head.bytes;
    }
}
