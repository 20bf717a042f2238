package io.actd.client;

import static io.actd.client.Keys.prefix;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests authentication and TLS. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class SecurityTest {
    @TempDir
    Path dir;

    private static void user(Store store, String name, String role) {
        store.auth().addUser(name, "secret");
        store.auth().addRole(role);
        store.auth().grantRole(name, role);
    }

    private static void assertHeaderOfInterceptorIsSent(Settings withoutLogin, String token) {
        try (var store = Store.connect(withoutLogin.withInterceptor((method, headers) -> {
            headers.accept("token", token);
            return (status, elapsed) -> {};
        }))) {
            assertTrue(store.get("a").isPresent());
        }
    }

    private static void assertFails(String text, Settings settings) {
        // An attempt on a busy host can time out, and a connection reset can overtake the TLS alert.
        var message = Timeouts.assertUnavailable(text, settings, store -> store.get("a"));
        assertFalse(message.contains("Pipeline"), message);
    }

    @ParameterizedTest
    @EnumSource(ServerUnderTest.class)
    void tlsMistake_isExplained(ServerUnderTest target) throws Exception {
        var ca = new TestCa(dir, "ca.crt");
        ca.issue("server", "server", "127.0.0.1");
        ca.issue("client", "client", Duration.ofDays(1), TestCa.keys("Ed25519", 0), true);
        var tls = Tls.trusting(dir.resolve("ca.crt"));
        var identity = tls.withIdentity(dir.resolve("client.crt"), dir.resolve("client.key"));
        int port = Ports.free();
        String url = "https://127.0.0.1:" + port;
        String plain = "127.0.0.1:" + Ports.free();
        var flags = Map.of(
                "listen-client-urls", url + ",http://" + plain,
                "cert-file", dir.resolve("server.crt").toString(),
                "key-file", dir.resolve("server.key").toString(),
                "trusted-ca-file", dir.resolve("ca.crt").toString(),
                "client-cert-auth", "true");
        try (var server = target.start(dir, url, flags)) {
            assertFails("not trusted: specify the CA with Tls.trusting", Settings.of(url));
            assertFails("use Tls.withIdentity", Settings.of(url).withTls(tls));
            assertFails(
                    "not valid for localhost",
                    Settings.of("https://localhost:" + port).withTls(identity));
            assertFails("if it requires TLS, use https://", Settings.of("http://127.0.0.1:" + port));
            assertFails("does not use TLS", Settings.of(plain).withTls(tls));
        }
        var mixedUp = Settings.of(url).withTls(tls.withIdentity(dir.resolve("client.crt"), dir.resolve("server.key")));
        var rejected = assertThrows(IllegalArgumentException.class, () -> Store.connect(mixedUp));
        assertTrue(rejected.getMessage().contains("server.key does not belong to"), rejected::getMessage);
    }

    @ParameterizedTest
    @EnumSource(ServerUnderTest.class)
    void tokenInvalidated_clientLogsInAgain(ServerUnderTest target) throws Exception {
        String url = "http://127.0.0.1:" + Ports.free();
        var settings = Settings.of(url).withTimeout(Duration.ofSeconds(30));
        var root = settings.withLogin("root", "secret");
        var listener = new WatchTest.RecordingListener();
        try (var store = Store.connect(root)) {
            try (var server = target.start(dir, url, Map.of())) {
                store.put("a", "1"); // a client with a login also works while authentication is off
                user(store, "root", "root");
                user(store, "guest", "nobody");
                store.auth().enable();
                store.put("a", "2");
                store.watch(prefix("a"), listener);
                try (var guest = Store.connect(settings.withLogin("guest", "secret"));
                        var wrongPassword = Store.connect(settings.withLogin("root", "guess"));
                        var nobody = Store.connect(settings)) {
                    assertThrows(AccessDeniedException.class, () -> guest.get("a"));
                    assertThrows(AccessDeniedException.class, () -> guest.watch("a", listener));
                    assertThrows(AccessDeniedException.class, () -> wrongPassword.get("a"));
                    assertThrows(AccessDeniedException.class, () -> nobody.get("a"));
                    assertHeaderOfInterceptorIsSent(
                            settings, store.calls().authToken().current().join());
                    assertThrows(AccessDeniedException.class, () -> nobody.watch(prefix("a"), 1, listener));
                }
            }
            assertEquals("interrupted", listener.next());
            try (var server = target.start(dir, url, Map.of())) { // the new server knows no old tokens
                store.put("a", "3");
                assertEquals("resumed", listener.next());
                assertEquals("a=3", listener.next());
            }
        }
    }

    @Test
    void runningWatchIsDenied_resumesOnlyIfALoginPermitsIt() throws Exception {
        String url = "http://127.0.0.1:" + Ports.free();
        var settings = Settings.of(url).withTimeout(Duration.ofSeconds(30));
        var listener = new WatchTest.RecordingListener();
        var failure = new CompletableFuture<StoreException>();
        try (var server = ServerUnderTest.ACTD.start(dir, url, Map.of());
                var root = Store.connect(settings.withLogin("root", "secret"));
                var guest = Store.connect(settings.withLogin("guest", "secret"))) {
            user(root, "root", "root");
            user(root, "guest", "nobody");
            root.watch("a", listener);
            guest.watch("a", new WatchListener() {
                @Override
                public void onChange(Change change) {
                    failure.completeExceptionally(new AssertionError("the guest got " + change));
                }

                @Override
                public void onError(StoreException cause) {
                    failure.complete(cause);
                }
            });

            root.auth().enable();
            root.put("a", "1");

            assertInstanceOf(AccessDeniedException.class, failure.get(60, TimeUnit.SECONDS));
            var line = listener.next();
            while (line.equals("interrupted") || line.equals("resumed")) line = listener.next();
            assertEquals("a=1", line);
        }
    }

    @ParameterizedTest
    @EnumSource(ServerUnderTest.class)
    void endpointWithoutScheme_usesTlsIfConfigured(ServerUnderTest target) throws Exception {
        // The JDK's own trust manager would reject this key usage, which etcd's clients ignore.
        new TestCa(dir, "ca.crt")
                .withExtensions(TestCa.keyUsage(KeyUsage.keyEncipherment))
                .issue("server", "server", "127.0.0.1");
        var tls = Tls.trusting(dir.resolve("ca.crt"));
        String address = "127.0.0.1:" + Ports.free();
        var flags = Map.of(
                "cert-file", dir.resolve("server.crt").toString(),
                "key-file", dir.resolve("server.key").toString());
        try (var server = target.start(dir, "https://" + address, flags);
                var store = Store.connect(Settings.of(address).withTls(tls).withTimeout(Duration.ofSeconds(30)))) {
            store.put("a", "1");
        }
        var plain = Settings.of("http://" + address);
        assertThrows(IllegalArgumentException.class, () -> plain.withTls(tls));
        plain.withTls(new Tls(null, null, null));
        Settings.of("http://" + address, "https://" + address).withTls(tls);
    }

    @ParameterizedTest
    @EnumSource(ServerUnderTest.class)
    void certificatesRotated_areReloaded(ServerUnderTest target) throws Exception {
        new TestCa(dir, "ca.crt").issue("server", "server", "127.0.0.1");
        var ca = new TestCa(dir, "clients.crt");
        ca.issue("client", "somebody");
        String url = "https://127.0.0.1:" + Ports.free();
        var flags = Map.of(
                "cert-file", dir.resolve("server.crt").toString(),
                "key-file", dir.resolve("server.key").toString(),
                "trusted-ca-file", dir.resolve("clients.crt").toString(),
                "client-cert-auth", "true");
        var tls = Tls.trusting(dir.resolve("ca.crt"));
        var settings = Settings.of(url).withTimeout(Duration.ofSeconds(2));
        var own = tls.withIdentity(dir.resolve("own.crt"), dir.resolve("own.key"));
        new TestCa(dir, "others.crt").issue("own", "stranger");
        try (var server = target.start(dir, url, flags);
                var bare = Store.connect(settings.withTls(tls));
                var withoutCa = Store.connect(settings);
                var store = Store.connect(settings.withTls(own))) {
            assertThrows(StoreException.class, () -> bare.put("a", "1"));
            assertThrows(StoreException.class, () -> withoutCa.put("a", "1"));
            assertThrows(StoreException.class, () -> store.put("a", "1"));
            for (var file : new String[] {"crt", "key"}) {
                Files.move(
                        dir.resolve("client." + file), dir.resolve("own." + file), StandardCopyOption.REPLACE_EXISTING);
            }
            Polling.await("the new certificate is used", Duration.ofMinutes(1), () -> {
                try {
                    store.put("a", "2");
                    return store.get("a");
                } catch (StoreException timedOut) {
                    return Optional.empty();
                }
            });
        }
    }
}
