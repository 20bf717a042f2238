package io.actd.statemachine.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.auth.Role;
import io.actd.protocol.auth.User;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Names that are not UTF-8 come from etcd, through an import or a standby. */
class AuthTableTest {
    private static final String DECODED = latin1("müller").toStringUtf8();

    private final BufferedBackend backend = new BufferedBackend(new MemoryBackend(), new Failpoints());
    private final AuthTable table = load();

    private static ByteString latin1(String name) {
        return ByteString.copyFrom(name, ISO_8859_1);
    }

    private AuthTable load() {
        return new AuthTable(backend, new SimpleTokens(Clock.system(), 1 << 20));
    }

    private void replace(String... names) {
        table.replace(
                true,
                5,
                Stream.of(names)
                        .map(name -> User.newBuilder().setName(latin1(name)).build())
                        .toList(),
                Stream.of(names)
                        .map(name -> Role.newBuilder().setName(latin1(name)).build())
                        .toList());
    }

    @BeforeEach
    void copyNames() {
        replace("müller", "möller", "root");
    }

    private void assertOnlyRootIsLoaded() {
        var loaded = load().current();
        assertEquals(List.of("root"), List.copyOf(loaded.userNames()));
        assertEquals(List.of("root"), List.copyOf(loaded.roleNames()));
    }

    @Test
    void nameThatIsNotUtf8Removed_staysRemovedAfterARestart() {
        table.removeUser(DECODED);
        table.removeRole(DECODED, List.of());
        assertOnlyRootIsLoaded();
    }

    @Test
    void nameThatIsNotUtf8Replaced_staysRemovedAfterARestart() {
        replace("root");
        assertOnlyRootIsLoaded();
    }

    @Test
    void twoNamesDecodeAlike_theSameUserCountsAfterARestart() {
        assertEquals(table.current().requireUser(DECODED), load().current().requireUser(DECODED));
    }
}
