package io.actd.extensions.api.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class GoTextTest {
    @Test
    void bytes_areQuotedAsGoQuotesThem() {
        assertEquals(
                "\"a\\n\\\"é\\x01\\xff\"",
                GoText.quote(
                        ByteString.copyFromUtf8("a\n\"é\u0001").concat(ByteString.copyFrom(new byte[] {(byte) 0xff}))));
        assertEquals("a\n\"é", GoText.unquote("\"a\\n\\\"é\""));
        assertEquals(List.of("put", "a b", "c\"d"), GoText.splitArgs("put \"a b\" 'c\"d'"));
    }

    @Test
    void durations_areFormattedAndParsed() {
        assertEquals("2.887ms", GoText.duration(2_887_000));
        assertEquals("1m2.5s", GoText.duration(62_500_000_000L));
        assertEquals(Duration.ofSeconds(90), GoText.duration("t", "1m30s"));
        assertEquals(Duration.ofMillis(1500), GoText.duration("t", "1.5s"));
    }
}
