package io.actd.extensions.api.tool;

import com.exceptionfactory.jagged.PayloadException;
import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.UnsupportedRecipientStanzaException;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.google.common.io.ByteSource;
import com.google.common.io.MoreFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;

/**
 * The private keys that open what was encrypted to {@link PublicKeys}. The decryption also authenticates the content,
 * so it fails with an {@link IOException} if a file was changed or cut, and if none of the keys fits. Not thread-safe.
 */
public final class PrivateKeys {
    private static final String FLAG = "--decrypt-with";
    private static final ByteSource MAGIC = ByteSource.wrap("age-encryption.org/".getBytes(StandardCharsets.US_ASCII));
    private static final int BUFFER_BYTES = 64 << 10;

    private final List<RecipientStanzaReader> keys;

    private PrivateKeys(List<RecipientStanzaReader> keys) {
        this.keys = keys;
    }

    /**
     * Reads files as {@code age-keygen} writes them.
     *
     * @throws CommandException if a file cannot be read, or has anything but private keys and comments
     */
    public static PrivateKeys read(List<Path> files) {
        var keys = new ArrayList<RecipientStanzaReader>();
        for (var file : files) {
            if (file.toString().contains(KeyFile.PRIVATE_PREFIX)) {
                throw CommandException.badArguments(FLAG + " takes the path of a file, and not the key itself");
            }
            for (var key : KeyFile.read(FLAG, file)) keys.add(parse(key, file));
        }
        return new PrivateKeys(keys);
    }

    /** The error never quotes the text, which may be a secret. */
    private static RecipientStanzaReader parse(String key, Path file) {
        try {
            return X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(key);
        } catch (GeneralSecurityException | RuntimeException e) {
            throw CommandException.error(FLAG + " " + file + " has a line that is not a private key: expected an X25519"
                    + " key of age without a passphrase, which begins with " + KeyFile.PRIVATE_PREFIX + "1");
        }
    }

    /** Whether a file begins as an encrypted one does. */
    public static boolean isEncrypted(Path file) throws IOException {
        return hasMagic(MoreFiles.asByteSource(file));
    }

    private static boolean hasMagic(ByteSource content) throws IOException {
        return content.slice(0, MAGIC.size()).contentEquals(MAGIC);
    }

    /** Returns the error for a command that has no key for this encrypted file or backup. */
    public static CommandException required(String source) {
        return CommandException.error(source + " is encrypted: pass " + FLAG + " and the file with its private key");
    }

    /** Returns the content of a message. The errors name the file from which it is. */
    public byte[] decrypt(byte[] message, Path file) throws IOException {
        var content = new ByteArrayOutputStream(message.length);
        decrypt(ByteSource.wrap(message), file, content::write);
        return content.toByteArray();
    }

    /** Decrypts a file into another one, which the caller must delete, also after a failure. */
    public void decrypt(Path file, Path plain) throws IOException {
        if (Files.isDirectory(file)) throw new IOException(file + " is a directory");
        try (var out = Files.newOutputStream(plain);
                var progress = new ProgressBar("decrypting", Files.size(file))) {
            decrypt(MoreFiles.asByteSource(file), file, (bytes, offset, length) -> {
                out.write(bytes, offset, length);
                progress.add(length);
            });
        }
    }

    /** Like {@link OutputStream#write(byte[], int, int)}. */
    private interface Output {
        void write(byte[] bytes, int offset, int length) throws IOException;
    }

    private void decrypt(ByteSource encrypted, Path file, Output out) throws IOException {
        if (!hasMagic(encrypted)) {
            throw new IOException(file + " is not encrypted in the binary format of age, or is corrupt");
        }
        try (var in = Channels.newChannel(encrypted.openStream())) {
            var plain = open(in, file);
            var buffer = ByteBuffer.allocate(BUFFER_BYTES);
            for (int read = 0; read >= 0; buffer.clear()) {
                read = plain.read(buffer);
                out.write(buffer.array(), 0, buffer.position());
            }
        } catch (PayloadException e) {
            throw corrupt(file, e);
        }
    }

    private ReadableByteChannel open(ReadableByteChannel encrypted, Path file) throws IOException {
        try {
            return new StandardDecryptingChannelFactory().newDecryptingChannel(encrypted, keys);
        } catch (UnsupportedRecipientStanzaException e) {
            throw new IOException(file + " is not encrypted to any of the keys of " + FLAG, e);
        } catch (GeneralSecurityException | RuntimeException e) { // a cut header causes a BufferUnderflowException
            throw corrupt(file, e);
        }
    }

    private static IOException corrupt(Path file, Exception cause) {
        return new IOException(file + " is corrupt: it was changed or cut after its encryption", cause);
    }
}
