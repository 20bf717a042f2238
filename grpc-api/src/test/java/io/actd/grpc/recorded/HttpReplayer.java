package io.actd.grpc.recorded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.actd.actors.api.MemberChange;
import io.actd.grpc.Json;
import io.actd.grpc.TestServer;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.persistence.testkit.PausableClock;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Replays one HTTP scenario against a new member. */
final class HttpReplayer implements AutoCloseable {
    /** Prefixes of the errors of Go's JSON parser. The rest of the text is not compared. */
    private static final List<String> PARSER = List.of("proto:", "invalid character", "unexpected EOF");

    private final JsonNode scenario;
    private final Path dir = Files.createTempDirectory("recorded");
    private final Placeholders placeholders = new Placeholders();
    private final Map<String, LineResponse> streams = new HashMap<>();
    private final PausableClock clock = new PausableClock();
    private final TestServer server;

    private HttpReplayer(JsonNode scenario) throws Exception {
        this.scenario = scenario;
        var metrics = new ApiMetrics() {
            @Override
            public byte[] exposition(Format format, Viewer viewer) {
                return "etcd_server_has_leader 1\n".getBytes(StandardCharsets.UTF_8);
            }
        };
        var flags = new Flags(scenario.get("flags"));
        this.server = TestServer.start(dir, flags.config(), clock, metrics);
        var self = server.member().state().members().all().getFirst();
        placeholders.bind("client_url", self.getClientURLs(0));
        placeholders.bind("peer_url", self.getPeerURLs(0));
        TestServer.await(
                "the cluster version is decided",
                () -> server.member().state().members().clusterVersion() != null);
    }

    static void replay(JsonNode scenario) throws Exception {
        try (var replayer = new HttpReplayer(scenario)) {
            replayer.replay();
        }
    }

    private void replay() throws Exception {
        int number = 0;
        // The member's time passes only while a step waits for a deletion, so no lease expires early on a slow machine.
        boolean paused = scenario.findValuesAsText("path").contains("/v3/lease/grant")
                && scenario.get("steps").valueStream().noneMatch(step -> step.has("after"));
        for (var step : scenario.get("steps")) {
            var where = "step " + ++number + " " + step;
            clock.setPaused(paused && !awaitsDeletion(step));
            if (step.has("after")) waitFor(step.get("after").asDouble());
            try {
                if (step.has("stream")) stream(step);
                else if (step.has("http")) overHttp2(step);
                else if (isFromForeignOrigin(step)) assertRefused(call(step));
                else checkResponse(step, call(step));
                if (text(step, "path").equals("/v3/cluster/member/add")) bindDisksOfNewVoters();
            } catch (Exception | AssertionError e) {
                throw new AssertionError(where, e);
            }
        }
    }

    /**
     * In etcd an added voter counts as soon as it is added, in actd as soon as its disk is known (ADR 8). The test
     * never starts the added voter, so it makes a disk up.
     */
    private void bindDisksOfNewVoters() {
        for (var member : server.member().state().members().all()) {
            if (member.getName().isEmpty() && !member.getIsLearner()) {
                server.member().changeMembers(new MemberChange.Bind(member.getID(), 1), outcome -> {});
            }
        }
    }

    /** etcd executes such a request and only omits the CORS headers; see docs/reference/differences-from-etcd.md. */
    private static boolean isFromForeignOrigin(JsonNode step) {
        return step.path("headers").has("Origin")
                && !text(step, "method").equals("OPTIONS")
                && !step.path("answerHeaders").has("access-control-allow-origin");
    }

    private static boolean awaitsDeletion(JsonNode step) {
        return step.path("lines").toString().contains("DELETE");
    }

    private static void assertRefused(HttpCall call) throws Exception {
        try (call) {
            assertEquals(403, call.head().status());
        }
    }

    /** An added voter never starts, so the leader steps down meanwhile, which takes longer on a busy machine. */
    private void waitFor(double seconds) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep((long) (seconds * 1000));
        var member = server.member();
        if (member.state().members().all().stream()
                        .filter(each -> !each.getIsLearner())
                        .count()
                > 1) {
            TestServer.await("the leader steps down", () -> !member.status().hasLeader());
        }
    }

    private HttpCall call(JsonNode step) throws Exception {
        var headers = new LinkedHashMap<String, String>();
        if (step.has("headers")) {
            step.get("headers").forEachEntry((name, value) -> headers.put(name, placeholders.fill(value.asText())));
        }
        var body = placeholders.fill(text(step, "body")).getBytes(StandardCharsets.UTF_8);
        return new HttpCall(
                new Socket("127.0.0.1", server.port()), text(step, "method"), text(step, "path"), headers, body);
    }

    private void checkResponse(JsonNode step, HttpCall call) throws Exception {
        try (call) {
            var body = call.body();
            head(step, call.head(), body);
            compare(text(step, "answer"), body);
        }
    }

    private void head(JsonNode step, HttpCall.Head head, String body) {
        if (step.has("status")) assertEquals(step.get("status").asInt(), head.status(), body);
        if (step.has("contentType")) {
            assertEquals(text(step, "contentType"), head.headers().getOrDefault("content-type", ""));
        }
        if (!step.has("answerHeaders")) return;
        var headers = JsonNodeFactory.instance.objectNode();
        head.headers().forEach(headers::put);
        headers.remove("date");
        headers.remove("content-type");
        if (!placeholders.match(step.get("answerHeaders"), headers)) fail("headers " + headers);
    }

    private void overHttp2(JsonNode step) throws Exception {
        var http2Response = Http2Call.get(server.port(), text(step, "path"));
        assertEquals(text(step, "status"), http2Response.get(":status"));
        assertEquals(text(step, "contentType"), http2Response.get("content-type"));
        compare(text(step, "answer"), http2Response.get(""));
    }

    private void stream(JsonNode step) throws Exception {
        var name = text(step, "stream");
        if (text(step, "method").equals("WEBSOCKET")) {
            var socket = new WebSocketCall(server.port(), text(step, "path"));
            streams.put(name, socket);
            socket.send(text(step, "body"));
        } else if (step.has("method")) {
            streams.put(name, call(step));
        }
        var stream = streams.get(name);
        if (step.has("send")) ((WebSocketCall) stream).send(placeholders.fill(text(step, "send")));
        if (stream instanceof HttpCall call && step.has("status")) head(step, call.head(), "");
        if (text(step, "path").equals("/v3/maintenance/snapshot")
                && text(step, "status").equals("200")) {
            snapshot(stream);
        } else if (step.has("lines")) {
            for (var line : step.get("lines")) compare(line.asText(), String.valueOf(stream.next()));
        }
        if (step.has("ended")) assertTrue(step.get("ended").asBoolean() ? stream.awaitEnd() : stream.isQuiet());
        if (step.has("close")) streams.remove(name).close();
    }

    /** The number of lines depends on the size of the store. */
    private static void snapshot(LineResponse stream) throws Exception {
        for (var line = stream.next(); line != null && !line.isEmpty(); line = stream.next()) {
            var part = Json.parse(line).get("result");
            assertTrue(part.has("blob") && part.has("version"), line);
        }
    }

    private void compare(String recorded, String http2Response) {
        var expected = parsed(recorded);
        var given = expected.isTextual() ? TextNode.valueOf(http2Response) : parsed(http2Response);
        if (!placeholders.match(expected, given)) fail("received " + http2Response);
    }

    /** Text that is not JSON is compared literally. */
    private static JsonNode parsed(String text) {
        try {
            return text.startsWith("{") && !text.startsWith("{{")
                    ? comparable(Json.parse(text))
                    : TextNode.valueOf(text);
        } catch (UncheckedIOException e) {
            return TextNode.valueOf(text);
        }
    }

    private static JsonNode comparable(JsonNode element) {
        if (!(element instanceof ObjectNode fields)) return element;
        if (fields.get("members") instanceof ArrayNode members) {
            var sorted = members.valueStream()
                    .sorted(Comparator.comparing(member -> text(member, "name")))
                    .toList();
            members.removeAll().addAll(sorted);
        }
        if (text(fields, "code").equals("3")) {
            var message = text(fields, "message");
            if (PARSER.stream().anyMatch(message::startsWith)) fields.put("message", "what the parser says");
        }
        return fields;
    }

    private static String text(JsonNode fields, String name) {
        return fields.path(name).asText();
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
