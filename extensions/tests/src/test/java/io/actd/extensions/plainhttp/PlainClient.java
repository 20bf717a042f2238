package io.actd.extensions.plainhttp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.actd.grpc.TestServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * An HTTP client for the plain API. Bodies have one char for each byte, and headers alternate between name and value.
 */
record PlainClient(HttpClient http, String origin) implements AutoCloseable {
    static PlainClient of(TestServer server) {
        var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        return new PlainClient(http, "http://127.0.0.1:" + server.port());
    }

    static long revision(HttpResponse<?> response) {
        return response.headers().firstValueAsLong("Actd-Revision").orElseThrow();
    }

    static String header(HttpResponse<?> response, String name) {
        return response.headers().firstValue(name).orElse("");
    }

    /** The status and the body. */
    static String summary(HttpResponse<String> response) {
        return response.statusCode() + " " + response.body();
    }

    private HttpRequest request(String method, String target, String body, String... headers) {
        var request = HttpRequest.newBuilder(URI.create(origin + PlainApi.PATH + target))
                .timeout(Duration.ofSeconds(30))
                .method(method, HttpRequest.BodyPublishers.ofString(body, ISO_8859_1));
        return (headers.length == 0 ? request : request.headers(headers)).build();
    }

    CompletableFuture<HttpResponse<String>> start(String method, String target, String body, String... headers) {
        return http.sendAsync(request(method, target, body, headers), HttpResponse.BodyHandlers.ofString(ISO_8859_1));
    }

    HttpResponse<String> get(String target, String... headers) {
        return start("GET", target, "", headers).join();
    }

    HttpResponse<String> put(String target, String value, String... headers) {
        return start("PUT", target, value, headers).join();
    }

    HttpResponse<String> delete(String target, String... headers) {
        return start("DELETE", target, "", headers).join();
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
