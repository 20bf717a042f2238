package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.EtcdError;
import io.actd.requests.AuthConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * The Auth service ignores the fields that etcd ignores, and warns of them. Each test gets new users and roles, written
 * {@code $}.
 */
class AuthFieldsTest {
    private static final String HASH_OF_SECRET =
            "JDJhJDA0JDd6L3V1MXVlM05XWG41dmludGhYNnVhQjVLMHBVajNVSk1kQXV3WXNpdm9RT0ZqSExYLm8y";
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.actd");
    private static final Queue<String> LINES = new ConcurrentLinkedQueue<>();
    private static final AppenderBase<ILoggingEvent> APPENDER = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            LINES.add(event.getFormattedMessage());
        }
    };

    private static TestServer server;
    private static String token = "";
    private static int generation;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        APPENDER.start();
        LOG.addAppender(APPENDER);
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
        LOG.detachAppender(APPENDER);
        server.close();
        CLIENT.close();
    }

    @Test
    void userAddedWithAHash_logsInOnlyWithItsPassword() throws Exception {
        require("user/add", "{'name':'hashed','hashedPassword':'" + HASH_OF_SECRET + "'}");
        assertEquals("", loginError("hashed", "secret"));
        assertFalse(loginError("hashed", "").isEmpty());
    }

    @BeforeEach
    void useNewNames() {
        generation++;
    }

    @Test
    void passwordForUserWithNoPassword_isIgnored() throws Exception { // spec
        var tooLong = "secret".repeat(20);
        require(
                "user/add",
                "{'name':'$long','password':'" + tooLong + "','hashedPassword':'?','options':{'no_password':true}}");
        require("user/add", "{'name':'$','password':'secret','options':{'no_password':true}}");
        assertEquals(EtcdError.NO_PASSWORD_USER.text(), loginError("$", "secret"));
        require("user/changepw", "{'name':'$','password':'secret'}");
        require("user/changepw", "{'name':'$','hashedPassword':'" + HASH_OF_SECRET + "'}");
        assertEquals(EtcdError.NO_PASSWORD_USER.text(), loginError("$", "secret"));
        assertWarned("no_password");
    }

    @Test
    void passwordAndHash_thePasswordCounts() throws Exception { // spec
        for (var method : List.of("add", "changepw")) {
            require(
                    "user/" + method,
                    "{'name':'$','password':'" + method + "','hashedPassword':'" + HASH_OF_SECRET + "'}");
            assertEquals("", loginError("$", method));
            assertEquals(EtcdError.AUTH_FAILED.text(), loginError("$", "secret"));
        }
        assertWarned("ignored hashedPassword");
    }

    @Test
    void unknownField_isIgnored() throws Exception {
        require("user/list", "{'passwd':'secret'}");
        require("role/list", "{'root:secret':''}");
        assertWarned("passwd");
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '~',
            value = {"3, 3", "'write', 0"})
    void unknownPermissionType_isKeptIfItIsANumber(String given, int stored) throws Exception { // spec A-13
        require("role/add", "{'name':'$'}");
        require("role/grant", "{'name':'$','perm':{'key':'YQ==','permType':" + given + "}}");
        var granted =
                Json.parse(post("role/get", "{'role':'$'}").body()).get("perm").get(0);
        assertEquals(stored, granted.path("permType").asInt());
        if (stored != 0) assertWarned("unknown type");
    }

    private static void assertWarned(String text) {
        var lines = String.join("\n", LINES);
        assertTrue(lines.contains(text), lines);
        assertFalse(lines.contains("secret") || lines.contains(HASH_OF_SECRET), lines);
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
