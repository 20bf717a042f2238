package io.actd.pekko.grpc;

import static io.actd.pekko.grpc.Calls.await;
import static io.actd.pekko.grpc.Calls.bytes;
import static io.actd.pekko.grpc.Calls.failure;
import static io.actd.pekko.grpc.Calls.get;
import static io.actd.pekko.grpc.Calls.keepAlive;
import static io.actd.pekko.grpc.Calls.put;
import static io.actd.pekko.grpc.Calls.watch;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthClient;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.KVClient;
import io.actd.protocol.api.LeaseClient;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.WatchClient;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLHandshakeException;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.grpc.GrpcChannel;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls a member that requires TLS, a client certificate and a user, and whose tokens expire within seconds. The
 * default certificate names no user, so that only a token can give access.
 */
@Tag("slow")
class CredentialsIT {
    private static final Map<String, String> ROOT = Map.of("user", "root", "password", "the password of root");

    @TempDir
    static Path dir;

    private static int port;
    private static ExternalMember member;
    private static ActorSystem system;

    @BeforeAll
    static void start() throws IOException {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("member", "member", "127.0.0.1");
        ca.issue("nobody", "nobody");
        ca.issue("root", "root");
        new TestCa(dir, "other-ca.crt");
        port = Ports.free();
        var flags = MemberFlags.of(
                "m", dir.resolve("data"), "https://127.0.0.1:" + port, "http://127.0.0.1:" + Ports.free());
        flags.put("cert-file", file("member.crt"));
        flags.put("key-file", file("member.key"));
        flags.put("trusted-ca-file", file("ca.crt"));
        flags.put("client-cert-auth", "true");
        Files.writeString(dir.resolve("password"), ROOT.get("password"));
        flags.put("root-password-file", file("password"));
        flags.put("bcrypt-cost", "4");
        flags.put("auth-token", "jwt,sign-method=ES256,ttl=4s,priv-key=" + file("member.key"));
        var command = new ArrayList<>(List.of("../../bin/actd"));
        command.addAll(MemberFlags.arguments(flags));
        member = new ExternalMember(command, Map.of(), dir.resolve("member.log"));
        system = ActorSystem.create("credentials");
        member.awaitReady();
    }

    @AfterAll
    static void stop() {
        member.close();
        system.terminate();
        await(system.getWhenTerminated());
    }

    @Test
    void clientCertificate_namesTheUser() {
        var root = kv(Map.of("tls.certificate", file("root.crt"), "tls.key", file("root.key")));
        assertEquals(0, await(root.range(get("absent"))).getCount());
        assertEquals(
                Status.Code.PERMISSION_DENIED,
                failure(kv(Map.of()).range(get("absent"))).getCode());
    }

    @Test
    void memberOfAnotherCa_isNotTrusted() {
        var status = failure(kv(Map.of("tls.trusted-ca", file("other-ca.crt"))).range(get("absent")));
        assertInstanceOf(SSLHandshakeException.class, status.getCause());
    }

    @Test
    void renewedCertificate_isUsedForTheNextConnection() throws IOException {
        copyIdentity("nobody", "renewed");
        // A channel connects at its first call.
        var client = kv(Map.of("tls.certificate", file("renewed.crt"), "tls.key", file("renewed.key")));
        copyIdentity("root", "renewed");
        assertEquals(0, await(client.range(get("absent"))).getCount());
    }

    /** Each kind of call has a channel of its own, so that it is the first to send the expired token. */
    @Test
    void tokenExpires_callsAndStreamsLogInAgain() {
        var unary = kv(ROOT);
        var serverStreaming = kv(ROOT);
        var watching = connect(ROOT);
        var watches = WatchClient.create(watching, system);
        var leases = LeaseClient.create(connect(ROOT), system);
        await(unary.put(put("expiry", "before")));
        await(serverStreaming.range(get("expiry")));
        await(KVClient.create(watching, system).range(get("expiry")));
        long lease = await(leases.leaseGrant(
                        LeaseGrantRequest.newBuilder().setTTL(600).build()))
                .getID();
        await(unary.put(put("leased", "").toBuilder().setLease(lease).build()));
        try (var renewals = Calls.openKeepAlive(leases, system);
                var old = Calls.openWatch(watches, system)) {
            assertEquals(600, renewals.ask(keepAlive(lease)).getTTL());
            assertEquals("", old.ask(watch("expiry")).getCancelReason());

            awaitExpiryOfAllTokens();

            assertEquals(600, renewals.ask(keepAlive(lease)).getTTL());
            var pages = serverStreaming.rangeStream(get("expiry"));
            var page = await(pages.runWith(Sink.head(), system)).getRangeResponse();
            assertEquals(bytes("before"), page.getKvs(0).getValue());
            try (var fresh = Calls.openWatch(watches, system)) {
                assertEquals("", fresh.ask(watch("expiry")).getCancelReason());
                await(unary.put(put("expiry", "after")));
                assertEquals(2, fresh.next().getEvents(0).getKv().getVersion());
            }
            assertEquals(2, old.next().getEvents(0).getKv().getVersion());
            // Another attempt would lose the watch that this stream has.
            assertTrue(old.ask(watch("other")).getCancelReason().endsWith(EtcdError.INVALID_AUTH_TOKEN.text()));
        }
    }

    @Test
    void tokenFile_isReadAgainAfterARejection() throws IOException {
        var token = Files.writeString(dir.resolve("token"), "invalid");
        var client = kv(Map.of("token-file", token.toString()));
        assertEquals(
                Status.Code.UNAUTHENTICATED,
                failure(client.range(get("absent"))).getCode());
        Files.writeString(token, newToken());
        assertEquals(0, await(client.range(get("absent"))).getCount());
    }

    @Test
    void wrongPassword_failsAndNamesTheUser() {
        var status = failure(kv(Map.of("user", "root", "password", "wrong")).range(get("absent")));
        assertEquals(Status.Code.UNAUTHENTICATED, status.getCode());
        assertEquals("cannot log in as root: " + EtcdError.AUTH_FAILED.text(), status.getDescription());
    }

    @Test
    void userWithoutPermission_isDenied() {
        var user = AuthUserAddRequest.newBuilder().setName("guest").setPassword("secret");
        await(AuthClient.create(connect(ROOT), system).userAdd(user.build()));
        var guest = connect(Map.of("user", "guest", "password", "secret"));
        assertEquals(
                Status.Code.PERMISSION_DENIED,
                failure(KVClient.create(guest, system).put(put("denied", ""))).getCode());
        try (var stream = Calls.openWatch(WatchClient.create(guest, system), system)) {
            assertTrue(stream.ask(watch("denied")).getCancelReason().endsWith(EtcdError.PERMISSION_DENIED.text()));
        }
    }

    /** Waits until the member rejects a token that is newer than all others. */
    private static void awaitExpiryOfAllTokens() {
        var range = kv(Map.of()).range().addHeader("token", newToken());
        Polling.await(
                "the expiry of a token",
                Duration.ofSeconds(60),
                Duration.ofMillis(100),
                () -> await(range.invoke(get("absent")).handle((response, failure) -> Optional.ofNullable(failure))));
    }

    private static String newToken() {
        var login = AuthenticateRequest.newBuilder().setName("root").setPassword(ROOT.get("password"));
        return await(AuthClient.create(connect(Map.of()), system).authenticate(login.build()))
                .getToken();
    }

    private static void copyIdentity(String from, String to) throws IOException {
        for (var type : List.of(".crt", ".key")) {
            Files.copy(dir.resolve(from + type), dir.resolve(to + type), REPLACE_EXISTING);
        }
    }

    private static KVClient kv(Map<String, String> settings) {
        return KVClient.create(connect(settings), system);
    }

    /** The channel is closed with the actor system. */
    private static GrpcChannel connect(Map<String, String> settings) {
        var defaults = Map.of(
                "host", "127.0.0.1",
                "port", String.valueOf(port),
                "tls.trusted-ca", file("ca.crt"),
                "tls.certificate", file("nobody.crt"),
                "tls.key", file("nobody.key"));
        var config = ConfigFactory.parseMap(settings).withFallback(ConfigFactory.parseMap(defaults));
        return GrpcChannel.apply(ActdGrpcSettings.fromConfig(config, system), system);
    }

    private static String file(String name) {
        return dir.resolve(name).toString();
    }
}
