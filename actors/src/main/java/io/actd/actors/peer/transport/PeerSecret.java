package io.actd.actors.peer.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;

/**
 * The secret that members share. During a rotation a member has two, and accepts every peer that knows one of them. A
 * member without a secret has the public one {@code none}, so a cluster gets its first secret by a rotation, too.
 * Immutable.
 */
public final class PeerSecret {
    private static final String PUBLIC = "none";
    private static final int MAC_BYTES = 32;
    private static final int MIN_CHARS = 32;

    /** One HMAC for each of two secrets. */
    static final int PROOF_BYTES = 2 * MAC_BYTES;

    /** The public secret of a member that has none of its own. */
    public static final PeerSecret NONE = new PeerSecret(List.of(PUBLIC));

    /** What a proof is for. It is invalid for any other purpose. The names are part of the protocol. */
    public enum Purpose {
        CLIENT,
        SERVER,
        CERTIFICATE
    }

    private final List<String> secrets;

    private PeerSecret(List<String> secrets) {
        this.secrets = secrets;
    }

    /**
     * Parses one or two lines, each with a secret of at least 32 characters; one of two may be {@code none}. Ignores
     * blank lines and surrounding white space.
     *
     * @throws IllegalArgumentException if the text has another form. The message does not quote it
     */
    public static PeerSecret parse(String text) {
        var lines =
                text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
        if (lines.size() > 2 || lines.stream().allMatch(PUBLIC::equals)) {
            throw new IllegalArgumentException("expected one secret, or two on separate lines");
        }
        if (lines.stream().anyMatch(line -> line.length() < MIN_CHARS && !line.equals(PUBLIC))) {
            throw new IllegalArgumentException("a secret must have at least " + MIN_CHARS + " characters");
        }
        return new PeerSecret(lines);
    }

    /** Returns whether peers without a secret are rejected. */
    public boolean isRequired() {
        return !secrets.contains(PUBLIC);
    }

    /** Returns the HMAC-SHA256 (RFC 2104) of the data with the first and with the last secret; 64 bytes. */
    public byte[] prove(Purpose purpose, byte[] data) {
        return Bytes.concat(mac(secrets.getFirst(), purpose, data), mac(secrets.getLast(), purpose, data));
    }

    /** Returns whether the proof comes from {@link #prove} with one of these secrets. Compares in constant time. */
    public boolean verify(Purpose purpose, byte[] data, byte[] proof) {
        if (proof.length != PROOF_BYTES) return false;
        boolean valid = false;
        for (var secret : secrets) {
            var expected = mac(secret, purpose, data);
            for (int start = 0; start < PROOF_BYTES; start += MAC_BYTES) {
                valid |= MessageDigest.isEqual(expected, Arrays.copyOfRange(proof, start, start + MAC_BYTES));
            }
        }
        return valid;
    }

    private static byte[] mac(String secret, Purpose purpose, byte[] data) {
        var message = Bytes.concat(("actd peer " + purpose + "\n").getBytes(UTF_8), data);
        return Hashing.hmacSha256(secret.getBytes(UTF_8)).hashBytes(message).asBytes();
    }
}
