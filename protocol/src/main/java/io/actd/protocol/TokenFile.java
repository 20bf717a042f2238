package io.actd.protocol;

import com.google.common.base.CharMatcher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A file with a client's token, which another program replaces before the token expires. The file may be UTF-8, or
 * UTF-16 with a byte order mark, and white space around the token is ignored.
 *
 * <p>While the file is missing or has no token, as in the middle of a replacement, the previous token stays in use. A
 * pipe is read only once. No message shows the file's content. Thread-safe.
 */
public final class TokenFile {
    private static final int MAX_BYTES = 128 << 10;

    /** The characters that a header of gRPC can carry, without the space. */
    private static final CharMatcher TOKEN_CHARACTERS = CharMatcher.inRange('!', '~');

    private static final CharMatcher PADDING = CharMatcher.whitespace().or(CharMatcher.is('\uFEFF'));

    private final Path file;
    private final boolean isPipe;

    // Guarded by this.
    private String token;
    private long readNanos = System.nanoTime();
    private boolean failing;

    /**
     * Reads the file. Blocking I/O.
     *
     * @throws IOException if it cannot be read, is larger than 128 KiB, or does not consist of one token
     */
    public TokenFile(Path file) throws IOException {
        this.file = file;
        this.isPipe = !Files.isRegularFile(file);
        this.token = load(file);
    }

    /** Returns the token that the file has now. Blocking I/O. */
    public String read() {
        return read(Duration.ZERO);
    }

    /** Returns the token that the file had at most {@code maxAge} ago. It reads the file if that is necessary. */
    public synchronized String read(Duration maxAge) {
        if (isPipe || System.nanoTime() - readNanos < maxAge.toNanos()) return token;
        readNanos = System.nanoTime();
        try {
            token = load(file);
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                System.getLogger("io.actd.client")
                        .log(System.Logger.Level.WARNING, "failed to reload the token; using the previous one: " + e);
            }
            failing = true;
        }
        return token;
    }

    private static String load(Path file) throws IOException {
        if (Files.isDirectory(file)) throw new IOException(file + ": is a directory");
        byte[] bytes;
        try (var in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_BYTES + 1);
        }
        if (bytes.length > MAX_BYTES) throw new IOException(file + ": the file is too large for a token");
        // Both byte order marks of UTF-16 begin with a byte that UTF-8 never uses.
        boolean isUtf16 = bytes.length > 0 && Byte.toUnsignedInt(bytes[0]) >= 0xfe;
        var text = PADDING.trimFrom(new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8));
        if (text.isEmpty()) throw new IOException(file + ": the file is empty");
        if (!TOKEN_CHARACTERS.matchesAllOf(text)) {
            throw new IOException(file + ": the file must have only the token, which is one word in ASCII");
        }
        return text;
    }
}
