package io.actd.cli.actdctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.ActdctlRunner.Result;
import io.actd.grpc.client.RpcClient;
import io.actd.node.Actd;
import io.actd.protocol.TokenFile;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code --password-file} and {@code --token-file}. */
class CredentialFilesTest {
    private static final Result OK = new Result(0, "OK\n", "");

    @TempDir
    static Path dir;

    private static Actd member;
    private static ActdctlRunner ctl;

    @BeforeAll
    static void start() throws Exception {
        var flags = MemberFlags.of("default", dir.resolve("member"), "http://127.0.0.1:0", TestServer.peerUrl());
        flags.put("bcrypt-cost", "4");
        flags.put("root-password-file", save("password", "secret\n", UTF_8));
        member = Actd.start(flags);
        ctl = new ActdctlRunner(member.clientUrls().getFirst());
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static String save(String name, String text, Charset charset) throws IOException {
        return Files.writeString(dir.resolve(name), text, charset).toString();
    }

    private static void asRoot(String... args) {
        var result = ctl.run(
                Stream.concat(Stream.of("--user=root:secret"), Stream.of(args)).toArray(String[]::new));
        assertEquals(0, result.exitCode(), result.err());
    }

    private static String tokenOf(String user) {
        try (var client = new RpcClient(ScriptedServer.settings(ctl.endpoint(), user))) {
            client.call(
                    KVGrpc.getRangeMethod(),
                    RangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k"))
                            .build());
            return client.token();
        }
    }

    private static String tokenOfNewUser(String user) {
        asRoot("user", "add", user + ":secret");
        asRoot("user", "grant-role", user, "root");
        return tokenOf(user);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void fileWithByteOrderMarkAndLineEnd_authenticates(Charset charset) throws IOException {
        var password = save("saved-password", "\uFEFFsecret\r\n", charset);
        assertEquals(OK, ctl.run("put", "k", "v", "--user=root", "--password-file", password));
        var token = save("saved-token", "\uFEFF" + tokenOf("root") + "\r\n", charset);
        assertEquals(OK, ctl.run("put", "k", "v", "--token-file", token));
    }

    @Test
    void variables_nameTheFiles() throws IOException {
        var withPassword = ctl.environment();
        withPassword.put("ETCDCTL_USER", "root");
        withPassword.put("ETCDCTL_PASSWORD_FILE", dir.resolve("password").toString());
        assertEquals(OK, ctl.runWith(withPassword, InputStream.nullInputStream(), "put", "k", "v"));

        var withToken = ctl.environment();
        withToken.put("ETCDCTL_TOKEN_FILE", save("variable", tokenOf("root"), UTF_8));
        var status = ctl.runWith(withToken, InputStream.nullInputStream(), "cluster", "status");
        assertEquals(0, status.exitCode(), status.err());
    }

    @ParameterizedTest
    @CsvSource({
        "--password-file, hunter2, --hex, needs --user",
        "--password-file, '', --user=root, the file is empty",
        "--token-file, hunter2, --user=root, cannot be combined",
        "--token-file, '', --hex, the file is empty",
        "--token-file, Bearer hunter2, --hex, only the token"
    })
    void mistake_isExplainedWithoutTheSecret(String flag, String text, String other, String error) throws IOException {
        var result = ctl.run("get", "k", flag, save("mistake", text, UTF_8), other);
        assertEquals(128, result.exitCode());
        assertTrue(result.err().contains(error), result.err());
        assertFalse(result.err().contains("hunter2"), result.err());
    }

    @Test
    void fileIsEmptyOrMissingForAWhile_previousTokenStays() throws IOException {
        var path = Path.of(save("replaced", "first", UTF_8));
        var file = new TokenFile(path);
        Files.writeString(path, "");
        assertEquals("first", file.read());
        Files.delete(path);
        assertEquals("first", file.read());
        Files.writeString(path, "second");
        assertEquals("second", file.read());
    }

    @Test
    void tokenReplacedDuringAWatch_watchGoesOnUntilTheNewOneEndsToo() throws Exception {
        var file = save("watch", tokenOfNewUser("first"), UTF_8);
        var out = new ByteArrayOutputStream();
        var tool = new Actdctl();
        tool.out = out;
        var exit = CompletableFuture.supplyAsync(
                () -> tool.execute(ctl.environment(), "watch", "w", "--rev=1", "--token-file", file),
                Thread.ofPlatform().daemon()::start);
        asRoot("put", "w", "1");
        awaitOutput(out, "PUT\nw\n1\n");

        save("watch", tokenOfNewUser("second"), UTF_8);
        asRoot("user", "delete", "first");
        asRoot("put", "w", "2");
        awaitOutput(out, "PUT\nw\n1\nPUT\nw\n2\n");

        asRoot("user", "delete", "second");
        assertEquals(5, exit.get(1, TimeUnit.MINUTES));
    }

    private static void awaitOutput(ByteArrayOutputStream out, String expected) {
        Polling.await(expected, Duration.ofMinutes(1), () -> Optional.of(out.toString(UTF_8))
                .filter(expected::equals));
    }
}
