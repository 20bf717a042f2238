package io.actd.client.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.client.AccessDeniedException;
import io.actd.client.AuthAdmin;
import io.actd.client.Keys;
import io.actd.client.ServerUnderTest;
import io.actd.client.Store;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The registry in a store with authentication. The user app may use the service web. */
class ServiceRegistryTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Keys WEB = Keys.prefix("/services/web/");
    private static ServerUnderTest.Server server;
    private static Store root;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        server = ServerUnderTest.ACTD.start(dir, "http://127.0.0.1:" + Ports.free(), Map.of("bcrypt-cost", "4"));
        try (var store = Store.connect(ServerUnderTest.settings(server.url()))) {
            for (var name : List.of("root", "app")) {
                store.auth().addUser(name, "p");
                store.auth().addRole(name);
                store.auth().grantRole(name, name);
            }
            store.auth().grantPermission("app", WEB, AuthAdmin.Access.READWRITE);
            store.auth().enable();
        }
        root = Store.connect(ServerUnderTest.settings(server.url()).withLogin("root", "p"));
    }

    @AfterAll
    static void stop() throws Exception {
        root.close();
        server.close();
    }

    @Test
    void permissionForOneService_sufficesForItAndNoOther() {
        try (var store = Store.connect(ServerUnderTest.settings(server.url()).withLogin("app", "p"));
                var registry = new ServiceRegistry(store, LONG);
                var own = registry.register("web", "a:1")) {
            assertEquals(List.of("a:1"), registry.addresses("web"));
            assertThrows(AccessDeniedException.class, () -> registry.addresses("db"));
            assertThrows(AccessDeniedException.class, () -> registry.register("db", "a:1"));
        }
    }

    @Test
    void watchLosesItsPermission_lookupsFailUntilItIsGrantedAgain() throws Exception {
        try (var proxy = new TcpProxy(server.url());
                var store = Store.connect(ServerUnderTest.settings(proxy.url()).withLogin("app", "p"));
                var registry = new ServiceRegistry(store, LONG)) {
            assertEquals(List.of(), registry.addresses("web"));
            root.auth().revokePermission("app", WEB);
            proxy.rejectConnections();
            proxy.acceptConnections();
            Polling.await("a denied lookup", LONG, () -> {
                try {
                    registry.addresses("web");
                    return Optional.empty();
                } catch (AccessDeniedException e) {
                    return Optional.of(e);
                }
            });
            try (var missed = new ServiceRegistry(root, LONG).register("web", "b:1")) {
                root.auth().grantPermission("app", WEB, AuthAdmin.Access.READWRITE);
                Polling.await("the instance", LONG, () -> Optional.of(registry.addresses("web"))
                        .filter(List.of("b:1")::equals));
            }
        }
    }

    @Test
    void clientWithANamespace_staysInIt() {
        try (var store = Store.connect(root.settings().withNamespace("/shop"));
                var own = new ServiceRegistry(store, LONG).register("cart", "a:1");
                var shared = new ServiceRegistry(root, LONG);
                var ofShop = new ServiceRegistry(root, LONG, "/shop/services/")) {
            assertEquals(List.of(), shared.addresses("cart"));
            assertEquals(List.of("a:1"), ofShop.addresses("cart"));
        }
    }

    @ParameterizedTest
    @CsvSource({"/services/web, a:1", "a..b, a:1", "'', a:1", "web, a", "web, a:0", "web, ::1:80", "web, 10.0.0.300:80"
    })
    void malformedNameOrAddress_isNotRegistered(String service, String address) {
        assertThrows(IllegalArgumentException.class, () -> new ServiceRegistry(root, LONG).register(service, address));
    }

    @Test
    void lookupWithTheKeyPrefix_failsInsteadOfFindingNothing() {
        assertThrows(IllegalArgumentException.class, () -> new ServiceRegistry(root, LONG).addresses("/services/web"));
    }
}
