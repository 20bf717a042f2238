package io.actd.requests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import org.junit.jupiter.api.Test;

class KeyEscapesTest {
    private static String shown(String key) {
        return KeyEscapes.unescape(TextFormat.escapeBytes(ByteString.copyFromUtf8(key)));
    }

    @Test
    void printableCharacters_becomeText() {
        assertEquals("büro/$1/東京/😀", shown("büro/$1/東京/😀"));
    }

    @Test
    void invisibleCharactersAndOtherBytes_stayEscaped() {
        assertEquals("\\342\\200\\256\\n\\302\\240", shown("\u202e\n\u00a0"));
        assertEquals("\\\\303\\\\274", shown("\\303\\274"));
        assertEquals("\\377\\200", KeyEscapes.unescape("\\377\\200"));
    }
}
