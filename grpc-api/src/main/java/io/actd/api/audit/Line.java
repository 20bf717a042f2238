package io.actd.api.audit;

import com.google.protobuf.ByteString;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import org.apache.pekko.http.javadsl.model.RemoteAddress;
import org.jspecify.annotations.Nullable;

/** A line of JSON in the making, as bytes. Each thread reuses its own. */
final class Line {
    /** Limits the length of a line, but for changes, because a request may have thousands of keys of a megabyte each. */
    private static final int MOST_BYTES = 16 << 10;

    private static final int MOST_TEXT_BYTES = 1 << 10;

    private static final int ADDRESSES = 128;
    private static final byte[] CUT = "…".getBytes(StandardCharsets.UTF_8);

    private static final ThreadLocal<Line> OWN = ThreadLocal.withInitial(Line::new);

    private byte[] bytes = new byte[1 << 10];
    private int length;
    private long second = -1;
    private byte[] secondText = {};
    /** Addresses of the last connections: all calls of a connection have the same object. */
    private final @Nullable RemoteAddress[] addresses = new RemoteAddress[ADDRESSES];

    private final byte[][] addressTexts = new byte[ADDRESSES][];

    static Line begin() {
        var line = OWN.get();
        line.length = 0;
        return line;
    }

    /** True if no more details should be added. */
    boolean isLong() {
        return length > MOST_BYTES;
    }

    int length() {
        return length;
    }

    /** Takes back what was added since the line had that length. */
    void cut(int earlierLength) {
        length = earlierLength;
    }

    void end(AuditSink sink) {
        add('\n');
        sink.write(bytes, length);
        if (bytes.length > 4 * MOST_BYTES) bytes = new byte[MOST_BYTES]; // each thread would keep its longest line
    }

    private void reserve(int more) {
        if (length + more > bytes.length) bytes = Arrays.copyOf(bytes, Math.max(length + more, 2 * bytes.length));
    }

    Line add(char ascii) {
        reserve(1);
        bytes[length++] = (byte) ascii;
        return this;
    }

    /** Adds JSON unchanged. */
    Line add(ByteString json) {
        reserve(json.size());
        json.copyTo(bytes, length);
        length += json.size();
        return this;
    }

    /** Adds JSON unchanged. */
    Line add(byte[] json) {
        reserve(json.length);
        System.arraycopy(json, 0, bytes, length, json.length);
        length += json.length;
        return this;
    }

    /** @param number not negative, or it is written as unsigned */
    Line number(long number) {
        reserve(20);
        int digits = 1;
        for (long rest = number; Long.compareUnsigned(rest, 10) >= 0; rest = Long.divideUnsigned(rest, 10)) digits++;
        long rest = number;
        for (int i = length + digits - 1; i >= length; i--) {
            bytes[i] = (byte) ('0' + Long.remainderUnsigned(rest, 10));
            rest = Long.divideUnsigned(rest, 10);
        }
        length += digits;
        return this;
    }

    /** The time now, to the millisecond, in UTC. */
    Line now() {
        long millis = System.currentTimeMillis();
        if (millis / 1000 != second) {
            second = millis / 1000;
            var text = Instant.ofEpochSecond(second)
                    .truncatedTo(ChronoUnit.SECONDS)
                    .toString();
            secondText = ('"' + text.substring(0, text.length() - 1) + '.').getBytes(StandardCharsets.US_ASCII);
        }
        int rest = (int) (millis % 1000);
        return add(secondText)
                .add((char) ('0' + rest / 100))
                .add((char) ('0' + rest / 10 % 10))
                .add((char) ('0' + rest % 10))
                .add('Z')
                .add('"');
    }

    Line address(RemoteAddress address) {
        int at = System.identityHashCode(address) % ADDRESSES;
        if (addresses[at] != address) {
            var host = address.getAddress().map(InetAddress::getHostAddress).orElse("");
            var text = '"' + (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort() + '"';
            addressTexts[at] = text.getBytes(StandardCharsets.US_ASCII);
            addresses[at] = address;
        }
        return add(addressTexts[at]);
    }

    Line text(String text) {
        return text(ByteString.copyFromUtf8(text));
    }

    /**
     * UTF-8 as text; other bytes as {@code {"base64":"…"}}. Text longer than a kilobyte is cut off and ends with {@code …} and
     * the SHA-256 of the whole text.
     */
    Line text(ByteString text) {
        if (!text.isValidUtf8()) {
            var cut = text.substring(0, Math.min(text.size(), MOST_TEXT_BYTES));
            add("{\"base64\":\"".getBytes(StandardCharsets.US_ASCII))
                    .add(Base64.getEncoder().encode(cut.toByteArray()))
                    .add('"');
            if (cut.size() < text.size()) {
                add(",\"sha256\":\"".getBytes(StandardCharsets.US_ASCII))
                        .add(hash(text))
                        .add('"');
            }
            return add('}');
        }
        int end = text.size();
        if (end > MOST_TEXT_BYTES) {
            end = MOST_TEXT_BYTES;
            while ((text.byteAt(end) & 0xc0) == 0x80) end--; // within a character
        }
        reserve(6 * end + 5);
        bytes[length++] = '"';
        (end < text.size() ? text.substring(0, end) : text).copyTo(bytes, length);
        int plain = plain(end);
        length += plain;
        for (int i = plain; i < end; i++) escape(text.byteAt(i));
        if (end < text.size()) add(CUT).add(hash(text));
        bytes[length++] = '"';
        return this;
    }

    private static byte[] hash(ByteString text) {
        try {
            var hash = MessageDigest.getInstance("SHA-256").digest(text.toByteArray());
            return HexFormat.of().formatHex(hash).getBytes(StandardCharsets.US_ASCII);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** How many of the bytes just copied need no escape: nearly always all. */
    private int plain(int copied) {
        for (int i = 0; i < copied; i++) {
            byte b = bytes[length + i];
            if (b == '"' || b == '\\' || (b >= 0 && b < 0x20)) return i;
        }
        return copied;
    }

    private void escape(byte b) {
        if (b == '"' || b == '\\') {
            bytes[length++] = '\\';
            bytes[length++] = b;
        } else if (b >= 0 && b < 0x20) {
            add("\\u00".getBytes(StandardCharsets.US_ASCII));
            bytes[length++] = (byte) ('0' + (b >> 4));
            bytes[length++] = (byte) Character.forDigit(b & 15, 16);
        } else {
            bytes[length++] = b;
        }
    }
}
