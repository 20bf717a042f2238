package io.actd.protocol.x509;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Map;
import java.util.Set;

/** The keys and signatures that Go accepts in a chain. */
final class Algorithms {
    private static final int MIN_RSA_BITS = 1024;

    // These two also bound the time that one signature takes.
    private static final int MAX_RSA_BITS = 8192;
    private static final int MAX_RSA_EXPONENT_BITS = 31;

    private static final Set<String> SIGNATURES = Set.of(
            "1.2.840.113549.1.1.11", // RSA with SHA-256
            "1.2.840.113549.1.1.12", // RSA with SHA-384
            "1.2.840.113549.1.1.13", // RSA with SHA-512
            "1.2.840.10045.4.3.2", // ECDSA with SHA-256
            "1.2.840.10045.4.3.3", // ECDSA with SHA-384
            "1.2.840.10045.4.3.4", // ECDSA with SHA-512
            "1.3.101.112"); // Ed25519

    private static final String RSA_PSS = "1.2.840.113549.1.1.10";
    private static final Map<String, Integer> PSS_SALT_BYTES = Map.of("SHA-256", 32, "SHA-384", 48, "SHA-512", 64);

    private Algorithms() {}

    /** Requires an RSA key of 1024 to 8192 bits, an ECDSA key or an Ed25519 key. */
    static void checkKey(X509Certificate certificate) throws CertificateException {
        if (isAccepted(certificate.getPublicKey())) return;
        throw ChainValidator.invalid(
                certificate, "has a weak or unsupported key: use ECDSA, Ed25519, or RSA with 1024 to 8192 bits");
    }

    private static boolean isAccepted(PublicKey key) {
        if (key instanceof RSAPublicKey rsa) {
            int bits = rsa.getModulus().bitLength();
            return key.getAlgorithm().equals("RSA")
                    && bits >= MIN_RSA_BITS
                    && bits <= MAX_RSA_BITS
                    && rsa.getPublicExponent().bitLength() <= MAX_RSA_EXPONENT_BITS;
        }
        return key instanceof ECPublicKey
                || (key instanceof EdECPublicKey edwards
                        && edwards.getParams().getName().equals("Ed25519"));
    }

    /** Requires that the certificate is signed with SHA-256, SHA-384, SHA-512 or Ed25519. */
    static void checkSignature(X509Certificate certificate) throws CertificateException {
        var algorithm = certificate.getSigAlgOID();
        if (algorithm.equals(RSA_PSS)) {
            if (hasUsualPssParameters(certificate)) return;
            throw ChainValidator.invalid(
                    certificate, "is signed with RSA-PSS, but not with SHA-2 and a salt as long as the digest");
        }
        if (SIGNATURES.contains(algorithm)) return;
        throw ChainValidator.invalid(
                certificate, "is signed with the insecure or unsupported algorithm " + certificate.getSigAlgName());
    }

    private static boolean hasUsualPssParameters(X509Certificate certificate) {
        var encoded = certificate.getSigAlgParams();
        if (encoded == null) return false;
        try {
            var parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
            parameters.init(encoded);
            var pss = parameters.getParameterSpec(PSSParameterSpec.class);
            return pss.getSaltLength() == PSS_SALT_BYTES.getOrDefault(pss.getDigestAlgorithm(), -1)
                    && pss.getMGFParameters() instanceof MGF1ParameterSpec mask
                    && mask.getDigestAlgorithm().equals(pss.getDigestAlgorithm());
        } catch (GeneralSecurityException | IOException malformed) {
            return false;
        }
    }
}
