package io.actd.extensions.backup.files;

import io.actd.protocol.x509.CaTrustManager;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.NoopHostnameVerifier;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;
import org.jspecify.annotations.Nullable;

/** TLS for the HTTP client of the {@link ObjectStore}, which trusts the CAs of the JVM. */
final class ObjectStoreTls {
    private ObjectStoreTls() {}

    /**
     * Returns a strategy that leaves the chain and the host of a server to a {@link CaTrustManager}.
     *
     * @param identity the client's certificate; null for none
     */
    static TlsSocketStrategy strategy(KeyManager @Nullable [] identity) {
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(identity, new TrustManager[] {new CaTrustManager(List.of())}, null);
            context.getClientSessionContext().setSessionTimeout(CaTrustManager.CLIENT_SESSION_SECONDS);
            return new DefaultClientTlsStrategy(
                    context, HostnameVerificationPolicy.CLIENT, NoopHostnameVerifier.INSTANCE);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot set up TLS: " + e.getMessage(), e);
        }
    }
}
