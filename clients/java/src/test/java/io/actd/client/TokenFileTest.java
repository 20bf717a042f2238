package io.actd.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client whose token is in a file. Setting a user's password ends the tokens of that user. */
class TokenFileTest {
    @TempDir
    static Path dir;

    private static ServerUnderTest.Server server;
    private static Settings settings;
    private static Store root;

    @BeforeAll
    static void start() throws Exception {
        server = ServerUnderTest.ACTD.start(dir, "http://127.0.0.1:" + Ports.free(), Map.of("bcrypt-cost", "4"));
        settings = ServerUnderTest.settings(server.url());
        root = Store.connect(settings.withLogin("root", "secret"));
        addUser("root");
        root.auth().enable();
    }

    @AfterAll
    static void stop() throws Exception {
        root.close();
        server.close();
    }

    private static void addUser(String user) {
        root.auth().addUser(user, "secret");
        root.auth().grantRole(user, "root");
    }

    private static Path saveNewToken(String user) throws IOException {
        try (var store = Store.connect(settings.withLogin(user, "secret"))) {
            return Files.writeString(
                    dir.resolve(user), store.calls().authToken().current().join() + "\n");
        }
    }

    private static Store connectAs(String user) throws IOException {
        addUser(user);
        return Store.connect(settings.withTokenFile(saveNewToken(user)));
    }

    private static void endTokens(String user) {
        root.auth().changePassword(user, "secret");
    }

    @Test
    void tokenReplaced_callsAndKeepAlivesUseTheNewOne() throws Exception {
        try (var store = connectAs("caller")) {
            long lease = store.grantLease(Duration.ofHours(1));
            store.renewLease(lease);
            endTokens("caller");
            saveNewToken("caller");
            store.renewLease(lease);
            endTokens("caller");
            saveNewToken("caller");
            store.put("call", "1");
        }
    }

    @Test
    void oldTokenStillValid_newOneIsUsedAnyway() throws Exception {
        try (var store = connectAs("early")) {
            var renewed = Files.readString(saveNewToken("early")).strip();
            Polling.await("the new token", Duration.ofMinutes(1), () -> Optional.of(
                            store.calls().authToken().current().join())
                    .filter(renewed::equals));
        }
    }

    @Test
    void tokenEndsBeforeItIsReplaced_callsFailAndARunningWatchWaits() throws Exception {
        var listener = new WatchTest.RecordingListener();
        try (var store = connectAs("watcher")) {
            store.watch("watched", listener);
            endTokens("watcher");
            root.put("watched", "1");
            assertEquals("interrupted", listener.next());
            assertThrows(AccessDeniedException.class, () -> store.get("watched"));

            saveNewToken("watcher");
            assertEquals("resumed", listener.next());
            assertEquals("watched=1", listener.next());
        }
    }

    @Test
    void invalidToken_failsANewWatch() throws Exception {
        var file = Files.writeString(dir.resolve("invalid"), "invalid.1");
        try (var store = Store.connect(settings.withTokenFile(file))) {
            assertThrows(AccessDeniedException.class, () -> store.watch("a", new WatchTest.RecordingListener()));
        }
    }

    @Test
    void missingFileOrALoginBesideIt_isRefused() {
        var withFile = settings.withTokenFile(dir.resolve("absent"));
        var failure = assertThrows(IllegalArgumentException.class, () -> Store.connect(withFile));
        assertTrue(failure.getMessage().contains("absent"), failure::getMessage);
        assertThrows(IllegalArgumentException.class, () -> withFile.withLogin("root", "secret"));
    }
}
