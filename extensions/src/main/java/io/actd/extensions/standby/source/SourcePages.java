package io.actd.extensions.standby.source;

import com.google.common.io.ByteStreams;
import io.actd.grpc.client.TlsOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.HttpsURLConnection;

/** Requests the HTTP pages of the source. It uses HTTP/1.1, because etcd takes all HTTP/2 without TLS for gRPC. */
record SourcePages(TlsOptions tls) {
    private static final long MAX_METRICS_BYTES = 8 << 20;

    /** Returns those lines of {@code /metrics} that the filter accepts. Blocking I/O. */
    List<String> metrics(URI member, Predicate<String> filter) throws IOException {
        var http = prepare(member.resolve("/metrics"));
        try (var page = new BufferedReader(new InputStreamReader(
                ByteStreams.limit(http.getInputStream(), MAX_METRICS_BYTES), StandardCharsets.UTF_8))) {
            var lines = new ArrayList<String>();
            for (var line = page.readLine(); line != null; line = page.readLine()) {
                if (filter.test(line)) lines.add(line);
            }
            return lines;
        } finally {
            http.disconnect();
        }
    }

    /**
     * Returns whether a member completes a TLS handshake, and then closes the connection without a response. etcd does
     * that to a client whose certificate is revoked. Blocking I/O.
     *
     * @throws IOException if the handshake fails
     */
    boolean closesAfterHandshake(URI member) throws IOException {
        var http = prepare(member.resolve("/version"));
        try {
            http.connect();
            return !responds(http);
        } finally {
            http.disconnect();
        }
    }

    private static boolean responds(HttpURLConnection connected) throws IOException {
        try {
            connected.getResponseCode();
            return true;
        } catch (SocketTimeoutException | ConnectException slowOrGone) {
            throw slowOrGone;
        } catch (IOException closed) {
            return false;
        }
    }

    private HttpURLConnection prepare(URI page) throws IOException {
        var http = (HttpURLConnection) page.toURL().openConnection(Proxy.NO_PROXY);
        if (http instanceof HttpsURLConnection https) {
            https.setSSLSocketFactory(tls.jdkContext().getSocketFactory());
        }
        http.setInstanceFollowRedirects(false);
        http.setRequestProperty("Connection", "close");
        http.setConnectTimeout((int) Connector.TIMEOUT.toMillis());
        http.setReadTimeout((int) Connector.TIMEOUT.toMillis());
        return http;
    }
}
