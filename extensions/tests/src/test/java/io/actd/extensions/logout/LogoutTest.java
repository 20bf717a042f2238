package io.actd.extensions.logout;

import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.ExtensionServer;
import io.actd.grpc.TestCalls;
import io.actd.grpc.TestServer;
import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.LogoutRequest;
import io.actd.requests.AuthConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogoutTest {
    private static final String INVALID = "UNAUTHENTICATED " + EtcdError.INVALID_AUTH_TOKEN.text();

    /** Each login is a second later, because two JWTs of the same second are equal. */
    private final AtomicLong seconds = new AtomicLong(Instant.now().getEpochSecond());

    @TempDir
    Path dir;

    private TestServer server;

    private void start(boolean jwt) throws Exception {
        var options = new TestServer.Options();
        var secret = new SecretKeySpec(new byte[32], "HmacSHA256");
        var tokens = new JwtTokenProvider(
                "HS256", secret, secret, Duration.ofHours(1), () -> Instant.ofEpochSecond(seconds.get()));
        if (jwt) options.api.auth = new AuthConfig(tokens, false, 4);
        server = ExtensionServer.start(dir, options, Map.of(), new LogoutExtension());
        server.awaitFeatures();
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    private String login() {
        seconds.incrementAndGet();
        var request = AuthenticateRequest.newBuilder().setName("root").setPassword("pw");
        return AuthGrpc.newBlockingStub(server.channel())
                .authenticate(request.build())
                .getToken();
    }

    private void logOut(String token) {
        ExtensionGrpc.newBlockingStub(server.channel())
                .logout(LogoutRequest.newBuilder().setToken(token).build());
    }

    private List<String> users(String token) {
        return AuthGrpc.newBlockingStub(TestCalls.with(server.channel(), "token", token))
                .userList(AuthUserListRequest.getDefaultInstance())
                .getUsersList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logout_endsOnlyThatTokenAlsoAfterARestart(boolean jwt) throws Exception {
        start(jwt);
        var auth = AuthGrpc.newBlockingStub(server.channel());
        auth.userAdd(AuthUserAddRequest.newBuilder()
                .setName("root")
                .setPassword("pw")
                .build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        var ended = login();
        var other = login();
        assertEquals(List.of("root"), users(ended));

        logOut(ended);

        assertEquals(INVALID, errorOf(() -> users(ended)));
        assertEquals(List.of("root"), users(other));
        long index = server.member().state().appliedIndex();
        for (var invalid : List.of(ended, "", "a.b.c", other + "x")) logOut(invalid);
        assertEquals(index, server.member().state().appliedIndex());

        server.close();
        start(jwt);
        assertEquals(INVALID, errorOf(() -> users(ended)));
        assertEquals(List.of("root"), users(jwt ? other : login()));
    }
}
