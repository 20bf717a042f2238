package io.actd.statemachine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.actd.persistence.environment.Clock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class SimpleTokensTest {
    @Test
    void tokensBeyondTheLimit_replaceTheOldest() {
        var tokens = new SimpleTokens(Clock.system(), 2_000);
        for (int i = 0; i < 100; i++) tokens.add("token" + i, ByteString.copyFromUtf8("ann"));
        assertEquals(2_000, tokens.heapBytes());
        assertNull(tokens.use("token0", Duration.ofHours(1)));
        assertEquals("ann", tokens.use("token99", Duration.ofHours(1)));
    }

    @Test
    void userWithManyLogins_evictsOnlyItsOwnTokens() {
        var tokens = new SimpleTokens(Clock.system(), 2_000);
        tokens.add("oldest", ByteString.copyFromUtf8("bob"));
        for (int i = 0; i < 100; i++) tokens.add("token" + i, ByteString.copyFromUtf8("ann"));

        assertEquals("bob", tokens.use("oldest", Duration.ofHours(1)));
    }
}
