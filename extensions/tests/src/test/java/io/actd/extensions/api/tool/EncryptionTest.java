package io.actd.extensions.api.tool;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link PublicKeys} and {@link PrivateKeys} against the real {@code age}. */
@Tag("slow")
class EncryptionTest {
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int TAG_BYTES = 16;

    @TempDir
    Path directory;

    private TestKey key;

    @BeforeEach
    void createKey() throws Exception {
        key = TestKey.create(directory.resolve("key"));
    }

    private static byte[] content(int bytes) {
        var content = new byte[bytes];
        new Random(bytes).nextBytes(content);
        return content;
    }

    /** With 65 336 bytes, the whole encrypted file is as long as one encrypted chunk. */
    @ParameterizedTest
    @ValueSource(ints = {1, 65_335, 65_336, 65_337, 65_351, 65_352, 65_353, 65_535, 65_536, 65_537, 131_072, 200_000})
    void sizesAroundAChunk_areExchangedWithAge(int bytes) throws Exception {
        var content = content(bytes);
        var file = directory.resolve("file.age");
        try (var out = new EncryptedFile(file, key.publicKeys())) {
            out.write(content);
            out.finish();
        }
        assertArrayEquals(content, key.decryptWithTool(file));
        assertArrayEquals(content, key.privateKeys().decrypt(Files.readAllBytes(file), file));

        var plain = Files.write(directory.resolve("plain"), content);
        var ofAge = TestKey.run("age", "-r", key.publicKey(), plain.toString());
        assertArrayEquals(content, key.privateKeys().decrypt(ofAge, file));
    }

    @Test
    void cutOrExtendedMessage_isRefused() throws Exception {
        var message = key.publicKeys().encrypt(content(3 * CHUNK_BYTES));
        var keys = key.privateKeys();
        int header = message.length - 3 * (CHUNK_BYTES + TAG_BYTES);
        for (int length = 0; length < header + 2 * TAG_BYTES; length++) {
            assertRefused(keys, Arrays.copyOf(message, length));
        }
        for (int end = header + CHUNK_BYTES + TAG_BYTES; end <= message.length; end += CHUNK_BYTES + TAG_BYTES) {
            assertRefused(keys, Arrays.copyOf(message, end - 1));
            assertRefused(keys, Arrays.copyOf(message, end + 1));
            if (end < message.length) assertRefused(keys, Arrays.copyOf(message, end));
        }
        assertRefused(keys, Arrays.copyOf(message, CHUNK_BYTES + TAG_BYTES));
    }

    @Test
    void anyChangedByte_isRefused() throws Exception {
        var message = key.publicKeys().encrypt(content(10));
        var keys = key.privateKeys();
        for (int offset = 0; offset < message.length; offset++) {
            var changed = message.clone();
            changed[offset] ^= 1;
            assertRefused(keys, changed);
        }
    }

    private static void assertRefused(PrivateKeys keys, byte[] message) {
        var error = assertThrows(
                IOException.class, () -> keys.decrypt(message, Path.of("name")), message.length + " bytes");
        assertTrue(error.getMessage().startsWith("name is "), error::toString);
    }

    @Test
    void keyFilesSavedOnWindows_haveTheSameKeys() throws Exception {
        var other = TestKey.create(directory.resolve("other"));
        var publicFile = saveOnWindows("public", "# ours\n" + other.publicKey() + "\n\n" + key.publicKey() + " \n");
        var both = PublicKeys.of(List.of(publicFile.toString()));
        assertEquals(PublicKeys.of(List.of(key.publicKey(), other.publicKey())).id(), both.id());

        var unrelated = TestKey.create(directory.resolve("unrelated"));
        var privateFile = saveOnWindows("private", Files.readString(unrelated.file()) + Files.readString(key.file()));
        assertArrayEquals(
                content(5), PrivateKeys.read(List.of(privateFile)).decrypt(both.encrypt(content(5)), privateFile));
    }

    private Path saveOnWindows(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text.replace("\n", "\r\n"), StandardCharsets.UTF_16);
    }

    @Test
    void unusableKey_isExplainedWithoutQuotingASecret() throws Exception {
        var secret = Files.readAllLines(key.file()).getLast();
        var empty = Files.writeString(directory.resolve("empty"), "# none\n");
        var publicFile = Files.writeString(directory.resolve("public"), key.publicKey());
        assertError("has a private key", secret, () -> PublicKeys.of(List.of(secret)));
        assertError(
                "has a private key",
                secret,
                () -> PublicKeys.of(List.of(key.file().toString())));
        assertError("invalid public key", secret, () -> PublicKeys.of(List.of(key.publicKey() + "q")));
        assertError("invalid public key", secret, () -> PublicKeys.of(List.of("ssh-ed25519 AAAA")));
        assertError("it has no key", secret, () -> PublicKeys.of(List.of(empty.toString())));
        assertError("no such file", secret, () -> PublicKeys.of(List.of(empty + ".missing")));
        assertError("not a private key", secret, () -> PrivateKeys.read(List.of(publicFile)));
        assertError("not the key itself", secret, () -> PrivateKeys.read(List.of(Path.of(secret))));
    }

    private static void assertError(String expected, String secret, Executable call) {
        var message = assertThrows(CommandException.class, call).getMessage();
        assertTrue(message.contains(expected), message);
        assertFalse(message.contains(secret));
    }
}
