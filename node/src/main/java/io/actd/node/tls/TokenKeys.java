package io.actd.node.tls;

import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.protocol.Pem;
import io.actd.protocol.TlsException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** Reads the keys that sign and verify JWTs (spec OP-118). */
public final class TokenKeys {
    private TokenKeys() {}

    /**
     * Creates a token provider from one or both key files. Without a private key it can only verify tokens.
     *
     * @param method the JWT algorithm, e.g. {@code RS256}
     * @throws TlsException if a file is missing or malformed, or its key does not suit the algorithm
     */
    public static JwtTokenProvider read(
            String method, Optional<Path> publicFile, Optional<Path> privateFile, Duration ttl) throws TlsException {
        var file = privateFile.or(() -> publicFile).orElseThrow();
        Key signing;
        Key verifying;
        if (method.startsWith("HS")) {
            signing = secret(Pem.read(file), Integer.parseInt(method.substring(2)) / 8);
            verifying = signing;
        } else {
            var own = privateFile.isPresent() ? Pem.privateKey(file) : null;
            signing = own;
            verifying = own != null && publicFile.isEmpty()
                    ? publicKey(file, own)
                    : Pem.publicKey(publicFile.orElseThrow());
        }
        try {
            return new JwtTokenProvider(method, signing, verifying, ttl, InstantSource.system());
        } catch (IllegalArgumentException e) {
            throw new TlsException(
                    "--auth-token: " + file + " cannot be used with " + method + ": " + e.getMessage(), e);
        }
    }

    /**
     * Pads a short secret with zeros to the length that the library requires. HMAC does the same, so signatures do not
     * change.
     */
    private static Key secret(byte[] content, int minBytes) {
        return new SecretKeySpec(Arrays.copyOf(content, Math.max(content.length, minBytes)), "HmacSHA" + minBytes * 8);
    }

    private static PublicKey publicKey(Path file, PrivateKey own) throws TlsException {
        try {
            var derived = derivePublicKey(file, PrivateKeyFactory.createKey(own.getEncoded()));
            return new JcaPEMKeyConverter()
                    .getPublicKey(SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived));
        } catch (IOException e) {
            throw new TlsException(file + ": malformed private key: " + e.getMessage(), e);
        }
    }

    private static AsymmetricKeyParameter derivePublicKey(Path file, AsymmetricKeyParameter own) throws TlsException {
        return switch (own) {
            case RSAPrivateCrtKeyParameters rsa ->
                new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
            case ECPrivateKeyParameters ec ->
                new ECPublicKeyParameters(ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
            case Ed25519PrivateKeyParameters ed -> ed.generatePublicKey();
            default -> throw new TlsException(file + ": unsupported key type for signing tokens");
        };
    }
}
