package io.actd.extensions.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.actd.protocol.Pem;
import io.actd.protocol.TlsException;
import io.actd.protocol.TokenFile;
import io.actd.protocol.x509.CaTrustManager;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Fetches the issuer's keys and endpoints. Each fetch reads the CA file and the token file again, because both are
 * rotated. It follows no redirect. The retriever of Nimbus does, and has no limit on the time of a whole response.
 */
record IssuerClient(OidcSettings settings) {
    static final int MAX_RESPONSE_BYTES = 256 << 10;

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final String DISCOVERY_PATH = "/.well-known/openid-configuration";
    private static final int HTTPS_PORT = 443;

    @FunctionalInterface
    private interface Requests<T> {
        T send(HttpClient http) throws IOException, InterruptedException, ParseException;
    }

    /**
     * Returns the public keys that the issuer publishes now. Blocking I/O.
     *
     * @throws IOException with a message for the operator
     */
    JWKSet fetchKeys() throws IOException, InterruptedException {
        return fetch(http -> {
            var url = settings.jwksUrl() != null ? settings.jwksUrl() : urlIn(discover(http), "jwks_uri");
            return JWKSet.parse(get(http, url)).toPublicJWKSet();
        });
    }

    /**
     * Returns the endpoints that the issuer publishes now. Blocking I/O.
     *
     * @throws IOException with a message for the operator
     */
    LoginEndpoints fetchLoginEndpoints() throws IOException, InterruptedException {
        return fetch(http -> {
            var document = discover(http);
            return new LoginEndpoints(urlIn(document, "authorization_endpoint"), urlIn(document, "token_endpoint"));
        });
    }

    private <T> T fetch(Requests<T> requests) throws IOException, InterruptedException {
        var http = HttpClient.newBuilder()
                .sslContext(tls())
                .version(HttpClient.Version.HTTP_1_1)
                .build();
        try {
            return requests.send(http);
        } catch (ParseException e) {
            throw new IOException("the issuer's response is malformed: " + e.getMessage(), e);
        } finally {
            http.shutdownNow();
        }
    }

    /** Returns the issuer's description of itself (OpenID Connect Discovery 1.0, §4). */
    private Map<String, Object> discover(HttpClient http) throws IOException, InterruptedException, ParseException {
        var url = discoveryUrl();
        var document = JSONObjectUtils.parse(get(http, url));
        var issuer = JSONObjectUtils.getString(document, "issuer");
        if (!settings.issuer().equals(issuer)) {
            throw new IOException(
                    url + " names the issuer " + issuer + ", which differs from --" + OidcSettings.ISSUER);
        }
        return document;
    }

    private URI discoveryUrl() {
        return URI.create(CharMatcher.is('/').trimTrailingFrom(settings.issuer()) + DISCOVERY_PATH);
    }

    private URI urlIn(Map<String, Object> document, String field) throws IOException, ParseException {
        try {
            var text = String.valueOf(JSONObjectUtils.getString(document, field));
            return OidcSettings.httpsUrl("the " + field + " of " + discoveryUrl(), text);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private String get(HttpClient http, URI url) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(url).header("Accept", "application/json, application/jwk-set+json");
        var tokenFile = isNamedByOperator(url) ? settings.issuerTokenFile() : null;
        if (tokenFile != null) request.header("Authorization", "Bearer " + readToken(tokenFile));
        var body = BodyHandlers.limiting(BodyHandlers.ofString(UTF_8), MAX_RESPONSE_BYTES);
        try {
            var response = http.sendAsync(request.build(), body).get(REQUEST_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            int status = response.statusCode();
            if (status == HttpURLConnection.HTTP_OK) return response.body();
            throw new IOException(url + " responds with status " + status + advice(url, status));
        } catch (ExecutionException e) {
            throw new IOException("cannot fetch " + url + ": " + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new IOException(url + " does not respond within " + REQUEST_TIMEOUT.toSeconds() + " seconds", e);
        }
    }

    /** The member's token must not go to a server that only a discovery document has named. */
    private boolean isNamedByOperator(URI url) {
        var issuer = URI.create(settings.issuer());
        return url.equals(settings.jwksUrl())
                || (url.getHost().equalsIgnoreCase(issuer.getHost()) && port(url) == port(issuer));
    }

    private static int port(URI url) {
        return url.getPort() < 0 ? HTTPS_PORT : url.getPort();
    }

    private String advice(URI url, int status) {
        if (status != HttpURLConnection.HTTP_UNAUTHORIZED && status != HttpURLConnection.HTTP_FORBIDDEN) return "";
        return isNamedByOperator(url)
                ? ": it needs a valid token in --" + OidcSettings.ISSUER_TOKEN_FILE
                : ": it is not the issuer's server, so it gets a token only if --" + OidcSettings.JWKS_URL
                        + " names it";
    }

    /**
     * Returns the token in a file. Blocking I/O.
     *
     * @throws IOException with a message for the operator, which does not show the content
     */
    static String readToken(Path file) throws IOException {
        var problem = "cannot use --" + OidcSettings.ISSUER_TOKEN_FILE + " " + file + ": ";
        if (!Files.isRegularFile(file)) throw new IOException(problem + "there is no such regular file");
        try {
            return new TokenFile(file).read();
        } catch (IOException e) {
            throw new IOException(problem + e, e);
        }
    }

    /**
     * Returns the certificates in a CA file. Blocking I/O.
     *
     * @throws IOException with a message for the operator
     */
    static List<X509Certificate> readAuthorities(Path file) throws IOException {
        try {
            return Pem.certificates(file);
        } catch (TlsException e) {
            throw new IOException("cannot use --" + OidcSettings.CA_FILE + ": " + e.getMessage(), e);
        }
    }

    private SSLContext tls() throws IOException {
        var caFile = settings.caFile();
        var trust = new CaTrustManager(caFile == null ? List.of() : readAuthorities(caFile));
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot set up TLS: " + e.getMessage(), e);
        }
    }
}
