package io.actd.node.tls;

import io.actd.actors.peer.transport.PeerSecret;
import io.actd.actors.peer.transport.TlsProvider;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Mutual TLS that proves the {@link PeerSecret}. It is for Artery, whose only hook for authentication is its
 * {@link SSLEngine}.
 *
 * <p>Each process generates a key pair, and a certificate that contains the HMAC of the public key. Only a holder of
 * the secret can make such a certificate, and a copy is useless without the private key, which stays in memory.
 * Thread-safe.
 */
final class SecretTls {
    private final SSLContext context;

    SecretTls(PeerSecret secret) {
        try {
            var keys = SelfSignedCertificate.generateKeys();
            var material = new KeyMaterial(keys.getPrivate(), List.of(certificate(keys, secret)));
            context = TlsContext.context(material, new Verifier(secret));
        } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
            throw new IllegalStateException("cannot create a certificate for the peer secret", e);
        }
    }

    /**
     * Creates a self-signed certificate that proves knowledge of the secret. The proof is the subject key identifier.
     * Names and dates are not checked.
     */
    private static X509Certificate certificate(KeyPair keys, PeerSecret secret)
            throws GeneralSecurityException, IOException, OperatorCreationException {
        var name = new X500Name("O=actd");
        var date = Date.from(Instant.EPOCH);
        var proof =
                secret.prove(PeerSecret.Purpose.CERTIFICATE, keys.getPublic().getEncoded());
        var signed = new JcaX509v3CertificateBuilder(name, BigInteger.ONE, date, date, name, keys.getPublic())
                .addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(proof))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()));
        return new JcaX509CertificateConverter().getCertificate(signed);
    }

    SSLEngine engine(boolean client) {
        var engine = context.createSSLEngine();
        engine.setUseClientMode(client);
        var parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3"});
        if (client) parameters.setServerNames(List.of(new SNIHostName(TlsProvider.ARTERY_SERVER_NAME)));
        else parameters.setNeedClientAuth(true);
        engine.setSSLParameters(parameters);
        return engine;
    }

    private record Verifier(PeerSecret secret) implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            var proof = SubjectKeyIdentifier.fromExtensions(new JcaX509CertificateHolder(chain[0]).getExtensions());
            var key = chain[0].getPublicKey().getEncoded();
            if (proof == null || !secret.verify(PeerSecret.Purpose.CERTIFICATE, key, proof.getKeyIdentifier())) {
                throw new CertificateException("the certificate does not prove the peer secret");
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
