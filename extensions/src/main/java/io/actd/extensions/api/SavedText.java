package io.actd.extensions.api;

import com.google.common.base.CharMatcher;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Reads text as editors and shells save it: in UTF-8, or in UTF-16 with a byte order mark, and with any line ends. The
 * mark is no part of the text. All reads block. Not thread-safe.
 */
public final class SavedText {
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final CharMatcher LINE_ENDS = CharMatcher.anyOf("\r\n");

    private final BufferedReader reader;

    /** Creates a reader of this stream, which it does not close. */
    public SavedText(InputStream in) {
        this.reader = new BufferedReader(new UnicodeReader(in));
    }

    /**
     * Returns the next line without its end, or null after the last one.
     *
     * @throws IOException if the stream fails, or has another encoding
     */
    public @Nullable String readLine() throws IOException {
        try {
            return reader.readLine();
        } catch (CharacterCodingException e) {
            throw otherEncoding(e);
        }
    }

    /**
     * Returns the text of a file.
     *
     * @throws IOException if the file cannot be read, or has another encoding
     */
    public static String read(Path file) throws IOException {
        return decode(Files.readAllBytes(file));
    }

    /**
     * Returns the text that these bytes encode.
     *
     * @throws IOException if they have another encoding
     */
    public static String decode(byte[] bytes) throws IOException {
        try {
            var text = new UnicodeReader(new ByteArrayInputStream(bytes)).readAllAsString();
            // UTF-16 without a byte order mark is valid UTF-8, but nobody could type the result.
            if (text.contains("\0")) throw otherEncoding(null);
            return text;
        } catch (CharacterCodingException e) {
            throw otherEncoding(e);
        }
    }

    /**
     * Returns the password in a file, which is its text without the final line ends.
     *
     * @throws IOException if the file cannot be read, or has another encoding
     */
    public static String readPassword(Path file) throws IOException {
        return clean(read(file));
    }

    /**
     * Returns a value without the byte order mark and the line ends that a shell leaves in it if it takes the value
     * from a file.
     */
    public static String clean(String value) {
        return LINE_ENDS.trimTrailingFrom(value.startsWith(BYTE_ORDER_MARK) ? value.substring(1) : value);
    }

    private static IOException otherEncoding(@Nullable Throwable cause) {
        return new IOException("the text has an unknown encoding: save it as UTF-8", cause);
    }
}
