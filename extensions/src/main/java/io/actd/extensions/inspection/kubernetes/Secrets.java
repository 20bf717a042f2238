package io.actd.extensions.inspection.kubernetes;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Hides the content of a Secret. That includes its annotations, in which kubectl and other tools keep copies of the
 * data.
 */
final class Secrets {
    private static final Set<String> SHOWN = Set.of("apiVersion", "kind", "metadata", "type", "immutable");

    /** The kind in protobuf, or in JSON and CBOR. */
    private static final Pattern KIND = Pattern.compile("(?s)(\\x12\\x06|kind.{1,8})Secret");

    private static final int FINGERPRINT_DIGITS = 8;

    private Secrets() {}

    /** Returns whether a value that cannot be decoded looks like a Secret. */
    static boolean mayBeSecret(ByteString value) {
        return KIND.matcher(value.toString(StandardCharsets.ISO_8859_1)).find();
    }

    /**
     * Replaces the values of a Secret with placeholders, and keeps the names of the entries. Unless the key is empty,
     * each gets a fingerprint of its value.
     */
    static void hide(Fields secret, ByteString key) {
        secret.object("metadata").computeIfPresent("annotations", (name, value) -> hideEntries(value, key));
        secret.replaceAll((name, value) -> SHOWN.contains(name) ? value : hideEntries(value, key));
    }

    private static Object hideEntries(@Nullable Object node, ByteString key) {
        if (!(node instanceof Fields entries)) return placeholder("", node, key);
        entries.replaceAll((name, value) -> placeholder(name, value, key));
        return entries;
    }

    /**
     * Returns the text that replaces a secret value, with a keyed fingerprint if there is a key. A hash without a key
     * would let the reader of a screenshot test guesses.
     */
    private static String placeholder(String name, @Nullable Object value, ByteString key) {
        if (key.isEmpty()) return "<hidden>";
        var text =
                switch (value) {
                    case ByteString bytes -> Base64.getEncoder().encodeToString(bytes.toByteArray());
                    case String string -> string;
                    case null, default -> Integer.toString(Objects.hashCode(value));
                };
        var hash = Hashing.hmacSha256(key.toByteArray()).hashString(name + "\0" + text, StandardCharsets.UTF_8);
        return "<hidden " + hash.toString().substring(0, FINGERPRINT_DIGITS) + ">";
    }
}
