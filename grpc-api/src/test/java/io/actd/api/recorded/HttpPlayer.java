package io.actd.api.recorded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.actd.api.LiveServer;
import io.actd.api.metrics.ApiMetrics;
import io.actd.door.MemberChange;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** One scenario of HTTP requests, on a member of its own. */
final class HttpPlayer implements AutoCloseable {
    /** How Go's JSON parser begins to complain: any text will do. */
    private static final List<String> PARSER = List.of("proto:", "invalid character", "unexpected EOF");

    private final JsonObject scenario;
    private final Path dir = Files.createTempDirectory("recorded");
    private final Words words = new Words();
    private final Map<String, Lines> streams = new HashMap<>();
    private final LiveServer server;

    private HttpPlayer(JsonObject scenario) throws Exception {
        this.scenario = scenario;
        var metrics = new ApiMetrics() {
            @Override
            public byte[] exposition(Format format) {
                return "etcd_server_has_leader 1\n".getBytes(StandardCharsets.UTF_8);
            }
        };
        var flags = new Flags(scenario.getAsJsonArray("flags"));
        this.server = LiveServer.start(dir, flags.config(), metrics, 2L << 30, api -> api);
        var self = server.member().state().members().all().getFirst();
        words.learn("client_url", self.getClientURLs(0));
        words.learn("peer_url", self.getPeerURLs(0));
        LiveServer.await(
                "the cluster version is decided",
                () -> server.member().state().members().clusterVersion() != null);
    }

    static void play(JsonObject scenario) throws Exception {
        try (var player = new HttpPlayer(scenario)) {
            player.play();
        }
    }

    private void play() throws Exception {
        int number = 0;
        for (var element : scenario.getAsJsonArray("steps")) {
            var step = element.getAsJsonObject();
            var where = "step " + ++number + " " + step;
            if (step.has("after"))
                TimeUnit.MILLISECONDS.sleep((long) (step.get("after").getAsDouble() * 1000));
            try {
                if (step.has("stream")) stream(step);
                else if (step.has("http")) overHttp2(step);
                else answer(step, call(step));
                if (text(step, "path").equals("/v3/cluster/member/add")) newVotersHaveADisk();
            } catch (Exception | AssertionError e) {
                throw new AssertionError(where, e);
            }
        }
    }

    /**
     * In etcd an added voter counts as soon as it is added, in actd as soon as its disk is known (ADR 8). The test never starts
     * the added voter, so it makes a disk up.
     */
    private void newVotersHaveADisk() {
        for (var member : server.member().state().members().all()) {
            if (member.getName().isEmpty() && !member.getIsLearner())
                server.member().changeMembers(new MemberChange.Bind(member.getID(), 1), outcome -> {});
        }
    }

    private HttpCall call(JsonObject step) throws Exception {
        var headers = new LinkedHashMap<String, String>();
        if (step.has("headers")) {
            step.getAsJsonObject("headers")
                    .asMap()
                    .forEach((name, value) -> headers.put(name, words.fill(value.getAsString())));
        }
        var body = words.fill(text(step, "body")).getBytes(StandardCharsets.UTF_8);
        return new HttpCall(
                new Socket("127.0.0.1", server.port()), text(step, "method"), text(step, "path"), headers, body);
    }

    private void answer(JsonObject step, HttpCall call) throws Exception {
        try (call) {
            var body = call.body();
            head(step, call.head(), body);
            compare(text(step, "answer"), body);
        }
    }

    private void head(JsonObject step, HttpCall.Head head, String body) {
        if (step.has("status")) assertEquals(step.get("status").getAsInt(), head.status(), body);
        if (step.has("contentType")) {
            assertEquals(text(step, "contentType"), head.headers().getOrDefault("content-type", ""));
        }
        if (!step.has("answerHeaders")) return;
        var headers = new JsonObject();
        head.headers().forEach(headers::addProperty);
        headers.remove("date");
        headers.remove("content-type");
        if (!words.match(step.get("answerHeaders"), headers)) fail("headers " + headers);
    }

    private void overHttp2(JsonObject step) throws Exception {
        var answer = Http2Call.get(server.port(), text(step, "path"));
        assertEquals(text(step, "status"), answer.get(":status"));
        assertEquals(text(step, "contentType"), answer.get("content-type"));
        compare(text(step, "answer"), answer.get(""));
    }

    private void stream(JsonObject step) throws Exception {
        var name = text(step, "stream");
        if (text(step, "method").equals("WEBSOCKET")) {
            var socket = new WebSocketCall(server.port(), text(step, "path"));
            streams.put(name, socket);
            socket.send(text(step, "body"));
        } else if (step.has("method")) {
            streams.put(name, call(step));
        }
        var stream = streams.get(name);
        if (step.has("send")) ((WebSocketCall) stream).send(words.fill(text(step, "send")));
        if (stream instanceof HttpCall call && step.has("status")) head(step, call.head(), "");
        if (text(step, "path").equals("/v3/maintenance/snapshot")
                && text(step, "status").equals("200")) {
            snapshot(stream);
        } else if (step.has("lines")) {
            for (var line : step.getAsJsonArray("lines")) compare(line.getAsString(), String.valueOf(stream.next()));
        }
        if (step.has("ended")) assertTrue(step.get("ended").getAsBoolean() ? stream.ends() : stream.isQuiet());
        if (step.has("close")) streams.remove(name).close();
    }

    /** As many lines as the store is long. */
    private static void snapshot(Lines stream) throws Exception {
        for (var line = stream.next(); line != null && !line.isEmpty(); line = stream.next()) {
            var part = JsonParser.parseString(line).getAsJsonObject().getAsJsonObject("result");
            assertTrue(part.has("blob") && part.has("version"), line);
        }
    }

    private void compare(String recorded, String answer) {
        var expected = parsed(recorded);
        var given = expected.isJsonPrimitive() ? new JsonPrimitive(answer) : parsed(answer);
        if (!words.match(expected, given)) fail("answered " + answer);
    }

    /** Text that is no JSON stands for itself. */
    private static JsonElement parsed(String text) {
        try {
            return text.startsWith("{") && !text.startsWith("{{")
                    ? comparable(JsonParser.parseString(text))
                    : new JsonPrimitive(text);
        } catch (JsonParseException e) {
            return new JsonPrimitive(text);
        }
    }

    private static JsonElement comparable(JsonElement element) {
        if (!(element instanceof JsonObject fields)) return element;
        if (fields.get("members") instanceof JsonArray members) {
            var sorted = new ArrayList<>(members.asList());
            sorted.sort(Comparator.comparing(member -> text(member.getAsJsonObject(), "name")));
            for (int i = 0; i < sorted.size(); i++) members.set(i, sorted.get(i));
        }
        if (text(fields, "code").equals("3")) {
            var message = text(fields, "message");
            if (PARSER.stream().anyMatch(message::startsWith)) fields.addProperty("message", "what the parser says");
        }
        return fields;
    }

    private static String text(JsonObject fields, String name) {
        return fields.has(name) ? fields.get(name).getAsString() : "";
    }

    @Override
    public void close() throws Exception {
        for (var stream : streams.values()) stream.close();
        server.close();
        try (var files = Files.walk(dir)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        }
    }
}
