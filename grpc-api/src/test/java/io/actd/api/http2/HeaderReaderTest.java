package io.actd.api.http2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.actd.environment.Memory;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

class HeaderReaderTest {
    /** Refers to the newest field of the dynamic table (RFC 7541 §6.1). */
    private static final String NEWEST = "\u00be";

    private final HeaderReader reader =
            new HeaderReader(new Budget(Memory.ofHeap(1 << 30).of(Memory.Holder.CONNECTIONS)));

    private RequestHead read(String block) {
        var bytes = ByteString.fromArray(block.getBytes(StandardCharsets.ISO_8859_1));
        return Objects.requireNonNull(reader.add(new Frame(Frame.HEADERS, Frame.END_HEADERS, 1, bytes)))
                .head();
    }

    private static String literal(String value) {
        return "\0\5token" + (char) value.length() + value;
    }

    private static String addedToTable(String value) {
        return "@" + literal(value).substring(1);
    }

    @Test
    void repeatedBlock_isDecodedOnce() {
        read(addedToTable("a"));
        var head = read(NEWEST + literal("b"));
        assertSame(head, read(NEWEST + literal("b")));
        assertNotSame(head, read(NEWEST + literal("c")));
    }

    @Test
    void sameBytesAfterAChangeOfTheTable_meanOtherFields() {
        read(addedToTable("a"));
        int first = read(NEWEST).bytes();
        read(addedToTable("abc"));
        assertEquals(first + 2, read(NEWEST).bytes());
    }

    @Test
    void blockThatChangesTheTableItself_isDecodedEachTime() {
        read(addedToTable("a"));
        var block = NEWEST + literal("b") + addedToTable("abc");
        int first = read(block).bytes();
        assertEquals(first + 2, read(block).bytes());
    }
}
