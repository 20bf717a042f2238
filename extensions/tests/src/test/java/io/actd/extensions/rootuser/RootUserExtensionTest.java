package io.actd.extensions.rootuser;

import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.extensions.ExtensionServer;
import io.actd.grpc.TestServer;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.statemachine.auth.AuthCommand;
import io.actd.statemachine.auth.UserCommands;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RootUserExtensionTest {
    private static final AuthUserListRequest LIST = AuthUserListRequest.getDefaultInstance();
    private static final AuthDisableRequest DISABLE = AuthDisableRequest.getDefaultInstance();
    private static final String REFUSAL = "FAILED_PRECONDITION " + EtcdError.AUTH_REQUIRED.text();

    @TempDir
    Path dir;

    @Test
    void newMember_requiresThePasswordAndKeepsIt() throws Exception {
        try (var server = start("first\n")) {
            var stranger = AuthGrpc.newBlockingStub(server.channel());
            assertEquals("INVALID_ARGUMENT etcdserver: user name is empty", errorOf(() -> stranger.userList(LIST)));
            assertEquals(REFUSAL, errorOf(() -> logIn(server, "first").authDisable(DISABLE)));
        }
        try (var server = start("second")) {
            assertEquals(List.of("root"), logIn(server, "first").userList(LIST).getUsersList());
        }
    }

    @Test
    void authenticationIsDisabledElsewhere_refusesClientsUntilARestartEnablesIt() throws Exception {
        try (var server = start("first")) {
            server.processor()
                    .call(new AuthCommand.Disable(DISABLE), 0, Message.class)
                    .join();
            assertEquals(REFUSAL, errorOf(() -> AuthGrpc.newBlockingStub(server.channel())
                    .userList(LIST)));
        }
        try (var server = start("second")) {
            assertEquals(List.of("root"), logIn(server, "second").userList(LIST).getUsersList());
        }
    }

    @Test
    void rootCannotHaveAPassword_failsTheStart() throws Exception {
        try (var server = start("first")) {
            var delete = AuthUserDeleteRequest.newBuilder().setName("root");
            var add = AuthUserAddRequest.newBuilder().setName("root");
            add.getOptionsBuilder().setNoPassword(true);
            for (var command : List.of(
                    new AuthCommand.Disable(DISABLE),
                    new UserCommands.Delete(delete.build()),
                    new UserCommands.Add(add.build()))) {
                server.processor().call(command, 0, Message.class).join();
            }
        }
        var failure = assertThrows(Exception.class, () -> start("second"));
        assertTrue(failure.getMessage().contains("no_password"), failure::getMessage);
    }

    @Test
    void emptyPassword_failsTheStart() {
        var failure = assertThrows(IllegalArgumentException.class, () -> start("\n"));
        assertTrue(failure.getMessage().contains("empty file"), failure::getMessage);
    }

    @Test
    void emptyFlag_failsTheStart() {
        var failure = assertThrows(IllegalArgumentException.class, () -> startWithFile(""));
        assertTrue(failure.getMessage().contains("is empty"), failure::getMessage);
    }

    private TestServer start(String password) throws Exception {
        return startWithFile(
                Files.writeString(dir.resolve("password"), password).toString());
    }

    private TestServer startWithFile(String file) throws Exception {
        var flags = Map.of("root-password-file", file);
        return ExtensionServer.start(dir, new TestServer.Options(), flags, new RootUserExtension());
    }

    private static AuthGrpc.AuthBlockingStub logIn(TestServer server, String password) {
        var auth = AuthGrpc.newBlockingStub(server.channel());
        var login = auth.authenticate(AuthenticateRequest.newBuilder()
                .setName("root")
                .setPassword(password)
                .build());
        var metadata = new Metadata();
        metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), login.getToken());
        return auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
    }
}
