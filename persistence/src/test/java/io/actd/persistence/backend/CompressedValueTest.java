package io.actd.persistence.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CompressedValueTest {
    private final ByteBuffer value = ByteBuffer.allocate(1 << 20);
    private final ByteBuffer block = new Compressor().compress(value);

    private CompressedValue decoded(int length, int crc) {
        var encoded = ByteBuffer.allocate(CompressedValue.HEADER_BYTES + block.remaining())
                .put(new CompressedValue(length, crc, block).header())
                .put(block.duplicate());
        return CompressedValue.decode(encoded.flip());
    }

    @Test
    void valueThatShrinksMost_isDecoded() {
        assertEquals(value, decoded(value.remaining(), Checksum.of(value)).decompress());
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 100, 2 << 20, Integer.MAX_VALUE})
    void lengthThatTheBlockCannotHave_isRefused(int length) {
        assertNull(decoded(length, 0));
    }

    @Test
    void wrongChecksum_failsTheDecompression() {
        assertThrows(CorruptStoreException.class, decoded(value.remaining(), Checksum.of(value) + 1)::decompress);
    }

    @Test
    void headerWithoutABlock_isRefused() {
        assertNull(CompressedValue.decode(ByteBuffer.allocate(CompressedValue.HEADER_BYTES)));
    }
}
