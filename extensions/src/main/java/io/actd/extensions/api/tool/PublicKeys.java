package io.actd.extensions.api.tool;

import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import com.google.common.hash.Hashing;
import io.actd.extensions.api.SavedText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The public keys to which snapshots and backups are encrypted, in the format of <a
 * href="https://age-encryption.org/v1">age</a>. The private key of any one of them decrypts a file. Thread-safe.
 */
public final class PublicKeys {
    /** Ends the name of an encrypted file. */
    public static final String SUFFIX = ".age";

    private static final String FLAG = "--encrypt-to";
    /** Each key adds to the header of every message, which the library limits to 64 KiB. */
    private static final int MAX_KEYS = 20;

    private final SortedSet<String> keys;

    private PublicKeys(SortedSet<String> keys) {
        this.keys = keys;
    }

    /**
     * Reads the keys.
     *
     * @param values each is a key such as {@code age1ql3z…}, or the path of a file with such keys
     * @throws CommandException if one is invalid, is a private key, or cannot be read
     */
    public static PublicKeys of(List<String> values) {
        var keys = new TreeSet<String>();
        for (var each : values) {
            var value = SavedText.clean(each).strip();
            if (value.isEmpty()) throw CommandException.badArguments(FLAG + " is empty");
            if (value.matches("(?s)age1[a-z0-9]+|ssh-\\S+ .*") || value.contains(KeyFile.PRIVATE_PREFIX)) {
                keys.add(requireValid(value, FLAG));
            } else {
                KeyFile.read(FLAG, Path.of(value)).forEach(key -> keys.add(requireValid(key, FLAG + " " + value)));
            }
        }
        if (keys.size() > MAX_KEYS) throw CommandException.badArguments(FLAG + " has more than " + MAX_KEYS + " keys");
        return new PublicKeys(keys);
    }

    /** The errors never quote the text, which may be a secret. */
    private static String requireValid(String key, String source) {
        if (key.contains(KeyFile.PRIVATE_PREFIX)) {
            throw CommandException.error(source + " has a private key, which does not belong on this host:"
                    + " pass the public key, which \"age-keygen -y\" prints");
        }
        try {
            var nowhere = Channels.newChannel(OutputStream.nullOutputStream());
            new StandardEncryptingChannelFactory().newEncryptingChannel(nowhere, List.of(writer(key)));
            return key;
        } catch (GeneralSecurityException | IOException | RuntimeException e) {
            throw CommandException.error(source + " has an invalid public key: expected an X25519 key of age,"
                    + " which has 62 characters and begins with age1");
        }
    }

    private static RecipientStanzaWriter writer(String key) throws GeneralSecurityException {
        return X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(key);
    }

    /** Returns eight hexadecimal digits that depend only on the set of keys. */
    public String id() {
        return Hashing.sha256()
                .hashString(String.join("\n", keys) + "\n", StandardCharsets.UTF_8)
                .toString()
                .substring(0, 8);
    }

    /** Returns a stream that encrypts into this one. Closing it ends the message, and closes the given stream. */
    OutputStream encrypt(OutputStream encrypted) throws IOException {
        try {
            var writers = new ArrayList<RecipientStanzaWriter>();
            for (var key : keys) writers.add(writer(key));
            return Channels.newOutputStream(new StandardEncryptingChannelFactory()
                    .newEncryptingChannel(Channels.newChannel(encrypted), writers));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot encrypt: " + e.getMessage(), e);
        }
    }

    /** Returns a whole encrypted message with this content. */
    public byte[] encrypt(byte[] content) throws IOException {
        var encrypted = new ByteArrayOutputStream();
        try (var out = encrypt(encrypted)) {
            out.write(content);
        }
        return encrypted.toByteArray();
    }
}
