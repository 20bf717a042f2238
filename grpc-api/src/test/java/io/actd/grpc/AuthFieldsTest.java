package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.CaseFormat;
import com.google.common.collect.Sets;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.requests.AuthConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A request of the Auth service uses each of its fields, or is rejected. Each request gets new users and roles, written
 * {@code $}.
 */
class AuthFieldsTest {
    private static final String HASH_OF_SECRET =
            "JDJhJDA0JDd6L3V1MXVlM05XWG41dmludGhYNnVhQjVLMHBVajNVSk1kQXV3WXNpdm9RT0ZqSExYLm8y";
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static TestServer server;
    private static String token = "";
    private static int generation;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        var config = new TestApiConfig();
        config.auth = new AuthConfig(config.auth.tokens(), false, 4);
        server = TestServer.start(dir, config.build("3.7.1"), ApiMetrics.NONE, 2L << 30, api -> api);
        require("user/add", "{'name':'root','password':'secret'}");
        require("user/grant", "{'user':'root','role':'root'}");
        require("enable", "{}");
        token = Json.parse(post("authenticate", "{'name':'root','password':'secret'}")
                        .body())
                .get("token")
                .asText();
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
        CLIENT.close();
    }

    private static Stream<MethodDescriptor> methods() {
        return AuthenticateRequest.getDescriptor().getFile().findServiceByName("Auth").getMethods().stream()
                .filter(method -> !method.getInputType().getFields().isEmpty());
    }

    @ParameterizedTest
    @MethodSource("methods")
    @Tag("slow")
    void anyCombinationOfFields_isRejectedOrEachChangesTheOutcome(MethodDescriptor method) throws Exception {
        var fields = leaves(method.getInputType()).collect(Collectors.toSet());
        var outcomes = new HashMap<Set<FieldDescriptor>, List<Object>>();
        for (var given : Sets.powerSet(fields)) {
            createUserAndRoles();
            if (post(path(method), json(method.getInputType(), given)).statusCode() == 200) {
                outcomes.put(given, observe());
            }
        }
        assertEquals(
                fields,
                outcomes.keySet().stream().flatMap(Set::stream).collect(Collectors.toSet()),
                "the accepted fields");
        outcomes.forEach((given, outcome) -> {
            for (var field : given) {
                assertNotEquals(
                        outcome,
                        outcomes.get(Sets.difference(given, Set.of(field))),
                        field + " is ignored in " + given);
            }
        });
    }

    @Test
    void userAddedWithAHash_logsInOnlyWithItsPassword() throws Exception {
        require("user/add", "{'name':'hashed','hashedPassword':'" + HASH_OF_SECRET + "'}");
        assertEquals("", loginError("hashed", "secret"));
        assertFalse(loginError("hashed", "").isEmpty());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "user/changepw | {'name':'$cert','password':'x'}                       | no_password",
                "user/changepw | {'name':'$cert','hashedPassword':'eA=='}              | no_password",
                "user/add      | {'name':'$new','passwd':'x'}                          | passwd",
                "user/add      | {'name':'$new','options':{'nopassword':true}}         | nopassword",
                "role/revoke   | {'role':'$','key':'YQ==','end':'Yg=='}                | unknown field",
                "role/grant    | {'name':'$','perm':{'key':'YQ==','permType':3}}       | permType",
                "role/grant    | {'name':'$','perm':{'key':'YQ==','permType':'write'}} | permType"
            })
    void fieldThatCannotBeUsed_isRejected(String path, String body, String reason) throws Exception {
        createUserAndRoles();
        require("user/add", "{'name':'$cert','options':{'no_password':true}}");
        long revision = server.member().state().auth().revision();
        var response = post(path, body);
        assertEquals(400, response.statusCode());
        assertTrue(response.body().contains(reason), response::body);
        assertEquals(revision, server.member().state().auth().revision());
    }

    private static void createUserAndRoles() throws Exception {
        generation++;
        require("user/add", "{'name':'$','password':'old'}");
        require("role/add", "{'name':'$'}");
        require("user/grant", "{'user':'$','role':'$'}");
        require("role/grant", "{'name':'$','perm':{'key':'YQ=='}}");
        require("role/grant", "{'name':'$','perm':{'key':'YQ==','range_end':'eg=='}}");
    }

    /** Returns the permissions of the role, and which passwords let each user log in. */
    private static List<Object> observe() throws Exception {
        var seen = new ArrayList<Object>();
        seen.add(
                Json.parse(post("role/get", "{'role':'$'}").body()).path("perm").toString());
        for (var user : List.of("$", "$new")) {
            for (var password : List.of("", "old", "new", "secret")) seen.add(loginError(user, password));
        }
        return seen;
    }

    private static Stream<FieldDescriptor> leaves(Descriptor type) {
        return type.getFields().stream()
                .flatMap(field -> isMessage(field) ? leaves(field.getMessageType()) : Stream.of(field));
    }

    private static boolean isMessage(FieldDescriptor field) {
        return field.getType() == FieldDescriptor.Type.MESSAGE;
    }

    private static String json(Descriptor type, Set<FieldDescriptor> given) {
        return type.getFields().stream()
                .filter(field -> isMessage(field) || given.contains(field))
                .map(field -> "'" + field.getName() + "':"
                        + (isMessage(field) ? json(field.getMessageType(), given) : value(field)))
                .collect(Collectors.joining(",", "{", "}"));
    }

    private static String value(FieldDescriptor field) {
        var message = field.getContainingType().getName();
        return switch (field.getName()) {
            case "name", "user", "role" -> message.endsWith("AddRequest") ? "'$new'" : "'$'";
            case "password" -> message.equals("AuthenticateRequest") ? "'old'" : "'new'";
            case "hashedPassword" -> "'" + HASH_OF_SECRET + "'";
            case "no_password" -> "true";
            case "permType" -> "'WRITE'";
            case "key" -> message.equals("Permission") ? "'Yg=='" : "'YQ=='";
            case "range_end" -> "'eg=='";
            default -> throw new AssertionError("this test needs a value for " + field);
        };
    }

    private static String path(MethodDescriptor method) {
        var name = method.getName().replace("Password", "pw").replaceAll("(Role|Permission)$", "");
        return CaseFormat.UPPER_CAMEL.to(CaseFormat.LOWER_HYPHEN, name).replace('-', '/');
    }

    private static String loginError(String user, String password) throws Exception {
        var response = post("authenticate", "{'name':'" + user + "','password':'" + password + "'}");
        return Json.parse(response.body()).path("message").asText();
    }

    private static void require(String path, String body) throws Exception {
        var response = post(path, body);
        assertEquals(200, response.statusCode(), response::body);
    }

    private static HttpResponse<String> post(String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/auth/" + path))
                .header("Authorization", token)
                .POST(HttpRequest.BodyPublishers.ofString(
                        body.replace('\'', '"').replace("$", "n" + generation)));
        return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
