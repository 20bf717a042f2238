package io.actd.persistence.backend;

import io.actd.protocol.ExtensionApi;
import java.nio.ByteBuffer;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import org.jspecify.annotations.Nullable;

/**
 * Compresses values to LZ4 blocks, for the blob files and the continuous backup (ADR 19). A block has neither a length
 * nor a checksum, so the caller must store both. An instance is not thread-safe.
 */
@ExtensionApi
public final class Compressor {
    /** No block expands to more than this multiple of its length. */
    public static final int MAX_RATIO = 255;

    /** A longer value is compressed only if this much of its beginning shrinks. */
    private static final int SAMPLE_BYTES = 64 << 10;

    /** Loads the native library at the first use. Where that fails, the same format is handled in Java. */
    private static final class Library {
        static final LZ4Factory LZ4 = LZ4Factory.fastestInstance();
    }

    private ByteBuffer reused = ByteBuffer.allocate(0);

    /**
     * Returns the block for the remaining bytes of a value, or null unless it saves an eighth of them. The block is
     * valid until the next call. The value's position stays.
     */
    public @Nullable ByteBuffer compress(ByteBuffer value) {
        var sample = value.slice(value.position(), Math.min(value.remaining(), SAMPLE_BYTES));
        if (reused.capacity() < maxBlockBytes(sample)) reused = ByteBuffer.allocate(maxBlockBytes(sample));
        var block = compress(sample, reused);
        if (block == null || sample.remaining() == value.remaining()) return block;
        return compress(value, ByteBuffer.allocate(maxBlockBytes(value)));
    }

    private static int maxBlockBytes(ByteBuffer value) {
        return Library.LZ4.fastCompressor().maxCompressedLength(value.remaining());
    }

    private static @Nullable ByteBuffer compress(ByteBuffer value, ByteBuffer target) {
        int length = value.remaining();
        int blockBytes =
                Library.LZ4.fastCompressor().compress(value, value.position(), length, target, 0, target.capacity());
        return blockBytes < length - length / 8 ? target.slice(0, blockBytes) : null;
    }

    /**
     * Fills the remaining bytes of a buffer from a block, and leaves both positions. Returns false if the block is
     * malformed or has a value of another length. It never writes outside those bytes.
     */
    public static boolean decompress(ByteBuffer block, ByteBuffer target) {
        try {
            int length = Library.LZ4
                    .safeDecompressor()
                    .decompress(
                            block, block.position(), block.remaining(), target, target.position(), target.remaining());
            return length == target.remaining();
        } catch (LZ4Exception e) {
            return false;
        }
    }
}
