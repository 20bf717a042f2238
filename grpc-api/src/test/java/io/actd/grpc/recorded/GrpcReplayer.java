package io.actd.grpc.recorded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.fail;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.actd.grpc.TestApiConfig;
import io.actd.grpc.TestServer;
import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.persistence.testkit.PausableClock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Rpc;
import io.actd.protocol.election.Elections;
import io.actd.protocol.health.HealthOuterClass;
import io.actd.protocol.lock.Locks;
import io.actd.requests.JwtClaims;
import io.actd.statemachine.operation.AuthInfo;
import io.grpc.Channel;
import io.grpc.Metadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Replays one gRPC scenario against a new member. */
final class GrpcReplayer implements AutoCloseable {
    private static final Map<String, ServiceDescriptor> SERVICES = new HashMap<>();

    static {
        Stream.of(
                        Rpc.getDescriptor(),
                        Locks.getDescriptor(),
                        Elections.getDescriptor(),
                        HealthOuterClass.getDescriptor())
                .flatMap(file -> file.getServices().stream())
                .forEach(service -> SERVICES.put(service.getFullName(), service));
    }

    private final JsonNode scenario;
    private final Flags flags;
    private final Path dir;
    private final Certificates certificates;
    private final Placeholders placeholders = new Placeholders();
    private final Map<String, String> tokens = new HashMap<>();
    private final Map<String, OpenCall> open = new HashMap<>();
    private final PausableClock clock = new PausableClock();
    private TestServer server;

    GrpcReplayer(JsonNode scenario) throws Exception {
        this.scenario = scenario;
        this.flags = new Flags(scenario.get("flags"));
        this.dir = Files.createTempDirectory("recorded");
        this.certificates = new Certificates(Files.createDirectory(dir.resolve("certificates")));
        this.server = start();
    }

    private TestServer start() throws Exception {
        var settings = new TestApiConfig();
        settings.auth = flags.login();
        var config = settings.build("3.7.1");
        var context = flags.has("cert-file") ? certificates.server(flags.has("client-cert-auth")) : null;
        return TestServer.start(dir, config, context, clock);
    }

    void replay() throws Exception {
        int number = 0;
        int waits = scenario.findValues("wait_ms").size();
        for (var step : scenario.get("steps")) {
            var where = "step " + ++number + " " + step;
            // Up to the last wait, the steps take none of the member's time, so no lease or token ends early.
            if (step.has("wait_ms")) waits--;
            clock.setPaused(waits > 0 && !step.has("wait_ms"));
            if (text(step, "note").startsWith("[Q]")) {
                // An etcd bug that actd does not reproduce. If it affects keys, the stores differ from here on.
                if (step.has("quiet")) return;
            } else if (step.has("open")) {
                open.put(text(step, "open"), begin(step));
            } else if (step.has("rpc")) {
                call(where, step);
            } else if (step.has("send")) {
                open.get(text(step, "send")).send(request(step));
            } else if (step.has("expect")) {
                expect(where, step);
            } else if (step.has("quiet")) {
                assertNull(open.get(text(step, "quiet")).pollUnexpected(), where);
            } else if (step.has("cancel")) {
                open.remove(text(step, "cancel")).cancel();
            } else if (step.has("wait_ms")) {
                waitFor(step.get("wait_ms").asLong());
            } else if (step.has("restart")) {
                restart();
            } else if (step.has("sign")) {
                sign(step.get("sign"));
            } else {
                fail("no such step: " + where);
            }
        }
    }

    private void waitFor(long millis) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(millis);
        flags.advanceJwtTime(millis);
    }

    private void restart() throws Exception {
        server.close();
        server = start();
    }

    /** Issues a token as another member would. */
    private void sign(JsonNode token) {
        var ttl = Duration.ofSeconds(token.get("seconds").asLong());
        var signed = flags.tokens(text(token, "key"), true, ttl)
                .issue(new JwtClaims(
                        new AuthInfo(
                                text(token, "username"), token.get("revision").asLong()),
                        null));
        placeholders.bind(text(token, "word"), signed);
    }

    private OpenCall begin(JsonNode step) throws Exception {
        var name = text(step, "rpc").split("/", 2);
        MethodDescriptor method = SERVICES.get(name[0]).findMethodByName(name[1]);
        var call = new OpenCall(channel(step), method, metadata(step));
        call.send(request(step));
        return call;
    }

    private Channel channel(JsonNode step) throws Exception {
        return flags.has("cert-file") ? certificates.channel(server.port(), text(step, "cert")) : server.channel();
    }

    private void call(String where, JsonNode step) throws Exception {
        var call = begin(step);
        call.halfClose();
        checkCompletion(where, step, call);
    }

    private void checkCompletion(String where, JsonNode step, OpenCall call) throws Exception {
        var status = call.awaitStatus();
        var responses = call.rest();
        var description = status.getDescription() == null ? "" : status.getDescription();
        if (logsInWithEmptyPassword(step)) {
            assertEquals(EtcdError.AUTH_FAILED.text(), description, where);
            return;
        }
        assertEquals(
                step.get("code").asInt() + " " + text(step, "message"),
                status.getCode().value() + " " + description,
                () -> where + "\nreceived " + responses + " because of " + status.getCause());
        compare(where, recorded(step), responses);
        if (text(step, "rpc").endsWith("/Authenticate") && status.isOk()) {
            var token = responses.get(0).get("token").asText();
            tokens.put(step.get("request").get("name").asText(), asIssuedByEtcd(token));
        }
    }

    /** etcd accepts such a login, and actd never does; see docs/reference/differences-from-etcd.md. */
    private static boolean logsInWithEmptyPassword(JsonNode step) {
        return text(step, "rpc").endsWith("/Authenticate")
                && step.get("code").asInt() == 0
                && text(step.get("request"), "password").isEmpty();
    }

    /** Removes the digest from a JWT. {@code JwtValidityTest} covers the deliberate differences that it makes. */
    private String asIssuedByEtcd(String token) {
        if (!(flags.login().tokens() instanceof JwtTokenProvider jwt)) return token;
        return jwt.issue(
                new JwtClaims(Objects.requireNonNull(jwt.verify(token).claims()).login(), null));
    }

    private void expect(String where, JsonNode step) throws Exception {
        var call = open.get(text(step, "expect"));
        if (step.has("code")) checkCompletion(where, step, call);
        else compare(where, recorded(step), call.next(recorded(step).size()));
    }

    private static JsonNode recorded(JsonNode step) {
        // A deliberate difference; see docs/reference/differences-from-etcd.md.
        if (step.has("answers_of_actd")) return step.get("answers_of_actd");
        if (step.has("answers")) return step.get("answers");
        var one = JsonNodeFactory.instance.arrayNode();
        if (step.has("answer")) one.add(step.get("answer"));
        return one;
    }

    private void compare(String where, JsonNode recorded, JsonNode responses) {
        if (recorded.toString().equals("\"{{any}}\"")) return;
        if (!placeholders.match(recorded, responses)) fail(where + "\nreceived " + responses);
    }

    private String request(JsonNode step) {
        return placeholders.fill(step.get("request").toString());
    }

    private Metadata metadata(JsonNode step) {
        var metadata = new Metadata();
        var user = text(step, "as");
        if (step.has("token")) put(metadata, "token", text(step, "token"));
        else if (!user.isEmpty()) put(metadata, "token", tokens.getOrDefault(user, "never logged in"));
        if (step.has("metadata")) {
            step.get("metadata").forEachEntry((name, value) -> put(metadata, name, value.asText()));
        }
        return metadata;
    }

    private void put(Metadata metadata, String name, String value) {
        metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), placeholders.fill(value));
    }

    private static String text(JsonNode step, String field) {
        return step.path(field).asText();
    }

    @Override
    public void close() throws Exception {
        open.values().forEach(OpenCall::cancel);
        certificates.close();
        server.close();
        try (var files = Files.walk(dir)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) delete(file);
        }
    }

    private static void delete(Path file) throws IOException {
        Files.delete(file);
    }
}
