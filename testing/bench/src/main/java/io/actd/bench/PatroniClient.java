package io.actd.bench;

import com.google.common.base.Stopwatch;
import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import io.grpc.Status;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * A client of the JSON gateway with the rules of Patroni 3.0.2 ({@code patroni/dcs/etcd.py} and {@code etcd3.py}).
 *
 * <p>It takes the next member only if a connection fails, or if a member has not responded within its share of the
 * deadline. It retries three status codes on the same member. Its reads are serializable. It gives up its lock as soon
 * as one keep-alive has failed despite the retries, which is when Patroni demotes the primary.
 */
final class PatroniClient implements ClientUnderTest {
    private static final Set<Status.Code> RETRIED =
            Set.of(Status.Code.DEADLINE_EXCEEDED, Status.Code.UNAVAILABLE, Status.Code.FAILED_PRECONDITION);
    private static final Duration LOOP_WAIT = Duration.ofSeconds(2);
    private static final long FIRST_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 1000;
    private static final Gson GSON = new Gson();

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ExecutorService keepAlives = Executors.newVirtualThreadPerTaskExecutor();
    private final List<String> urls;
    private volatile int current;

    PatroniClient(List<String> urls) {
        this.urls = urls;
    }

    private JsonObject call(String path, Map<String, ?> body) throws IOException, InterruptedException {
        var running = Stopwatch.createStarted();
        for (long backoff = FIRST_BACKOFF_MILLIS; ; backoff = Math.min(2 * backoff, MAX_BACKOFF_MILLIS)) {
            var error = "no member responds";
            var response = sendToAnyMember(path, body);
            if (response.isPresent()) {
                var json = GSON.fromJson(response.get().body(), JsonObject.class);
                if (response.get().statusCode() < 400) return json;
                error = response.get().statusCode() + " " + json;
                if (!RETRIED.contains(code(json))) throw new IOException(error);
            }
            if (running.elapsed().plusMillis(backoff).compareTo(DEADLINE) >= 0) throw new IOException(error);
            Thread.sleep(backoff);
        }
    }

    /** In the error of a stream, Patroni looks only for the field of etcd 3.5. */
    private static Status.Code code(JsonObject response) {
        var code = response.get("error") instanceof JsonObject error ? error.get("grpc_code") : response.get("code");
        return code == null
                ? Status.Code.UNKNOWN
                : Status.fromCodeValue(code.getAsInt()).getCode();
    }

    private Optional<HttpResponse<String>> sendToAnyMember(String path, Map<String, ?> body)
            throws InterruptedException {
        int first = current;
        for (int tried = 0; tried < urls.size(); tried++) {
            int member = (first + tried) % urls.size();
            var request = HttpRequest.newBuilder(URI.create(urls.get(member) + "/v3/" + path))
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(GSON.toJson(body)));
            var pending = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
            try {
                var response = pending.get(DEADLINE.toMillis() / urls.size(), TimeUnit.MILLISECONDS);
                if (tried > 0) current = member;
                return Optional.of(response);
            } catch (ExecutionException | TimeoutException noResponse) {
                pending.cancel(true);
            }
        }
        return Optional.empty();
    }

    @Override
    public void put(String key, String value) throws IOException, InterruptedException {
        call("kv/put", Map.of("key", base64(key), "value", base64(value)));
    }

    @Override
    public String get(String key) throws IOException, InterruptedException {
        var found = call("kv/range", Map.of("key", base64(key), "serializable", true))
                .getAsJsonArray("kvs");
        if (found == null) return "";
        var value = found.get(0).getAsJsonObject().get("value").getAsString();
        return new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8);
    }

    /** Patroni resumes no watch. It reads its keys again and begins a new one, so it has none to lose. */
    @Override
    public boolean watch(String key, boolean requireLeader, Watcher watcher) {
        return false;
    }

    @Override
    public void lock(String name, Consumer<String> onLoss) throws IOException, InterruptedException {
        var lease = call("lease/grant", Map.of("TTL", LEASE_TTL.toSeconds()))
                .get("ID")
                .getAsString();
        call("kv/put", Map.of("key", base64(name + "/leader"), "lease", lease));
        keepAlives.execute(() -> {
            try {
                while (true) {
                    var response = call("lease/keepalive", Map.of("ID", lease));
                    if (!(response.get("result") instanceof JsonObject result && result.has("TTL"))) {
                        throw new IOException("a keep-alive has returned no TTL");
                    }
                    Thread.sleep(LOOP_WAIT);
                }
            } catch (IOException | InterruptedException | JsonParseException e) {
                onLoss.accept(Calls.describe(e));
            }
        });
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void close() {
        keepAlives.shutdownNow();
        http.shutdownNow();
    }
}
