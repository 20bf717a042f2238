package io.actd.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.requests.AuthConfig;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.bouncycastle.crypto.generators.OpenBSDBCrypt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The empty password never logs in, and root is not left with it. */
class EmptyPasswordTest {
    /** What etcd stores for a user who was added without a password. */
    private static final String HASH_OF_EMPTY = Base64.getEncoder()
            .encodeToString(
                    OpenBSDBCrypt.generate("2a", new byte[0], new byte[16], 4).getBytes(US_ASCII));

    private static final String LOCKOUT =
            "FAILED_PRECONDITION actd: root would be locked out, because the empty password never logs in;"
                    + " give root a password";
    private static final AuthEnableRequest ENABLE = AuthEnableRequest.getDefaultInstance();

    @TempDir
    Path dir;

    @Test
    void userWithTheEmptyPassword_cannotLogIn() throws Exception {
        try (var server = start(false)) {
            var auth = AuthGrpc.newBlockingStub(server.channel());
            auth.userChangePassword(rootChange().setPassword("pw").build());
            auth.userAdd(AuthUserAddRequest.newBuilder().setName("none").build());
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName("hashed")
                    .setHashedPassword(HASH_OF_EMPTY)
                    .build());
            auth.authEnable(ENABLE);

            for (var user : List.of("none", "hashed")) {
                // bcrypt takes the last two for the empty password.
                for (var password : List.of("", "\0", "\0".repeat(72) + "x")) {
                    var login = AuthenticateRequest.newBuilder().setName(user).setPassword(password);
                    assertEquals(
                            "INVALID_ARGUMENT " + EtcdError.AUTH_FAILED.text(),
                            TestServer.errorOf(() -> auth.authenticate(login.build())));
                }
            }
        }
    }

    @Test
    void rootWithTheEmptyPassword_isNotLockedOut() throws Exception {
        try (var server = start(false)) {
            var auth = AuthGrpc.newBlockingStub(server.channel());
            var toHash = rootChange().setHashedPassword(HASH_OF_EMPTY).build();
            assertEquals(LOCKOUT, TestServer.errorOf(() -> auth.authEnable(ENABLE)));
            auth.userChangePassword(toHash);
            assertEquals(LOCKOUT, TestServer.errorOf(() -> auth.authEnable(ENABLE)));
            assertFalse(server.member().state().auth().enabled());

            auth.userChangePassword(rootChange().setPassword("pw").build());
            auth.authEnable(ENABLE);

            var root = AuthGrpc.newBlockingStub(TestCalls.login(server.channel(), "root"));
            assertEquals(
                    LOCKOUT,
                    TestServer.errorOf(
                            () -> root.userChangePassword(rootChange().build())));
            assertEquals(LOCKOUT, TestServer.errorOf(() -> root.userChangePassword(toHash)));
        }
    }

    @Test
    void certificatesIdentifyUsers_rootNeedsNoPassword() throws Exception {
        try (var server = start(true)) {
            AuthGrpc.newBlockingStub(server.channel()).authEnable(ENABLE);
            assertTrue(server.member().state().auth().enabled());
        }
    }

    private static AuthUserChangePasswordRequest.Builder rootChange() {
        return AuthUserChangePasswordRequest.newBuilder().setName("root");
    }

    /** Starts a member whose root was added without a password. */
    private TestServer start(boolean clientCertAuth) throws Exception {
        var options = new TestServer.Options();
        options.api.auth = new AuthConfig(options.api.auth.tokens(), clientCertAuth, 4);
        var server = TestServer.start(dir, options);
        var auth = AuthGrpc.newBlockingStub(server.channel());
        auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        return server;
    }
}
