package io.actd.extensions.api.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** A key that the real {@code age-keygen} has created. */
public record TestKey(Path file, String publicKey) {
    public static TestKey create(Path file) throws IOException, InterruptedException {
        run("age-keygen", "-o", file.toString());
        var publicKey = new String(run("age-keygen", "-y", file.toString()), StandardCharsets.US_ASCII);
        return new TestKey(file, publicKey.strip());
    }

    /** Returns the output of a program, which must succeed. */
    static byte[] run(String... command) throws IOException, InterruptedException {
        var process = new ProcessBuilder(command).start();
        var output = process.getInputStream().readAllBytes();
        var errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), errors);
        return output;
    }

    public byte[] decryptWithTool(Path encrypted) throws IOException, InterruptedException {
        return run("age", "--decrypt", "-i", file.toString(), encrypted.toString());
    }

    public PublicKeys publicKeys() {
        return PublicKeys.of(List.of(publicKey));
    }

    public PrivateKeys privateKeys() {
        return PrivateKeys.read(List.of(file));
    }

    public String encryptFlag() {
        return "--encrypt-to=" + publicKey;
    }

    public String decryptFlag() {
        return "--decrypt-with=" + file;
    }
}
