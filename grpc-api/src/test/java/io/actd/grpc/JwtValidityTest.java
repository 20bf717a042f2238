package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestHeader;
import io.actd.requests.AuthConfig;
import io.actd.requests.JwtClaims;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.operation.AuthInfo;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A JWT outlives every change but those to its own user. Each test has a new user with a role of the same name, written
 * {@code $}.
 */
class JwtValidityTest {
    private static final String OLD = "etcdserver: revision of auth store is old";
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static final SecretKeySpec SECRET = new SecretKeySpec(new byte[32], "HmacSHA256");
    private static final JwtTokenProvider JWT =
            new JwtTokenProvider("HS256", SECRET, SECRET, Duration.ofHours(1), InstantSource.system());

    @TempDir
    static Path dir;

    private static TestServer server;
    private static FaultInjectingMember member;
    private static String root = "";
    private static String user = "u";
    private String token;

    private static void start() throws Exception {
        var config = new TestApiConfig();
        config.auth = new AuthConfig(JWT, false, 4);
        server = TestServer.start(dir, config.build("3.7.1"), ApiMetrics.NONE, 2L << 30, api -> {
            member = new FaultInjectingMember(api);
            return member;
        });
    }

    @BeforeAll
    static void enableAuth() throws Exception {
        start();
        administer("user/add", "{'name':'root','password':'secret'}");
        administer("user/grant", "{'user':'root','role':'root'}");
        administer("enable", "{}");
        root = login("root");
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
        CLIENT.close();
    }

    @BeforeEach
    void addUser() throws Exception {
        user += "u";
        administer("role/add", "{'name':'$'}");
        administer("role/grant", "{'name':'$','perm':{'permType':'READWRITE','key':'YQ=='}}");
        createUser();
        token = login(user);
    }

    @Test
    void otherUsersAndRolesChange_tokenStaysValidAlsoAfterRestart() throws Exception {
        administer("user/add", "{'name':'other','password':'x'}");
        administer("role/add", "{'name':'other'}");
        administer("role/grant", "{'name':'other','perm':{'key':'YQ=='}}");
        administer("user/grant", "{'user':'other','role':'$'}");
        administer("user/changepw", "{'name':'other','password':'y'}");
        administer("user/delete", "{'name':'other'}");
        assertKeyAccess("");
        server.close();
        start();
        assertKeyAccess("");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "user/changepw | {'name':'$','password':'secret'}",
                "user/grant    | {'user':'$','role':'root'}",
                "user/revoke   | {'name':'$','role':'$'}",
                "user/delete   | {'name':'$'}",
                "role/grant    | {'name':'$','perm':{'permType':'READ','key':'YQ=='}}",
                "role/revoke   | {'role':'$','key':'YQ=='}",
                "role/delete   | {'role':'$'}"
            })
    void ownUserOrRoleChanges_tokenIsOldAtOnce(String path, String body) throws Exception {
        administer(path, body);
        assertKeyAccess(OLD);
    }

    @Test
    void userCreatedAgainAlike_tokenIsOld() throws Exception {
        administer("user/delete", "{'name':'$'}");
        createUser();
        assertKeyAccess(OLD);
    }

    @Test
    void tokenFromBeforeARestore_isCheckedAgainstThePassword() throws Exception {
        var auth = member.state().auth();
        var ahead = new AuthInfo(user, auth.revision() + 100);
        var beforeRestore = JWT.issue(new JwtClaims(ahead, auth.digest(user)));
        assertEquals("", error(beforeRestore, "kv/put", "{'key':'YQ=='}"));
        administer("user/changepw", "{'name':'$','password':'new'}");
        assertEquals(OLD, error(beforeRestore, "kv/put", "{'key':'YQ=='}"));
    }

    @Test
    void passwordOfAdministratorChanges_tokenNoLongerManagesUsers() throws Exception {
        administer("user/grant", "{'user':'$','role':'root'}");
        assertEquals("", error(token, "auth/role/add", "{'name':'$1'}"));
        administer("user/changepw", "{'name':'$','password':'new'}");
        assertEquals(OLD, error(token, "auth/role/add", "{'name':'$2'}"));
        assertEquals(OLD, error(token, "auth/user/list", "{}"));
    }

    @Test
    void unrelatedChangeOvertakesWrite_writeIsAppliedOnce() throws Exception {
        long revision = member.state().store().revision();
        overtake(InternalRaftRequest.newBuilder()
                .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("overtaking")));
        assertEquals("", error(token, "kv/put", "{'key':'YQ=='}"));
        assertEquals(revision + 1, member.state().store().revision());
    }

    @Test
    void ownChangeOvertakesWrite_writeFails() throws Exception {
        var change = AuthUserChangePasswordRequest.newBuilder().setName(user).setHashedPassword("YQ==");
        overtake(InternalRaftRequest.newBuilder().setAuthUserChangePassword(change));
        assertEquals(OLD, error(token, "kv/put", "{'key':'YQ=='}"));
    }

    private static void overtake(InternalRaftRequest.Builder change) {
        var header = RequestHeader.newBuilder().setID(member.nextRequestId()).setUsername("root");
        member.overtakeNextProposal(CommandPayload.of(change.setHeader(header).build()));
    }

    private void assertKeyAccess(String expectedError) throws Exception {
        for (var path : List.of("kv/put", "kv/range", "kv/deleterange")) {
            assertEquals(expectedError, error(token, path, "{'key':'YQ=='}"), path);
        }
    }

    private static void createUser() throws Exception {
        administer("user/add", "{'name':'$','password':'secret'}");
        administer("user/grant", "{'user':'$','role':'$'}");
    }

    private static void administer(String path, String body) throws Exception {
        assertEquals("", error(root, "auth/" + path, body), path);
    }

    private static String login(String name) throws Exception {
        return Json.parse(post("", "auth/authenticate", "{'name':'" + name + "','password':'secret'}"))
                .get("token")
                .asText();
    }

    /** Returns the error message of the call, or an empty string. */
    private static String error(String token, String path, String body) throws Exception {
        return Json.parse(post(token, path, body)).path("message").asText();
    }

    private static String post(String token, String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v3/" + path))
                .header("Authorization", token)
                .POST(HttpRequest.BodyPublishers.ofString(
                        body.replace('\'', '"').replace("$", user)));
        return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
