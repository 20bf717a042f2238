package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The logins this member has applied (spec A-23): each token stands for a user, and expires if it is not used for a while. In
 * memory only. Filled by the writer thread, used by any.
 */
public final class SimpleTokens {
    private static final int TOKEN_BYTES = 200;

    private static final class Login {
        /** Shared with the user, so a long name costs nothing here. */
        final ByteString user;

        volatile long lastUsedNanos;

        Login(ByteString user, long lastUsedNanos) {
            this.user = user;
            this.lastUsedNanos = lastUsedNanos;
        }
    }

    private final Map<String, Login> logins = new ConcurrentHashMap<>();
    private final Clock clock;
    private final long limitBytes;

    /** @param limitBytes beyond that, the token unused for longest is dropped, and its client must log in again */
    SimpleTokens(Clock clock, long limitBytes) {
        this.clock = clock;
        this.limitBytes = limitBytes;
    }

    long heapBytes() {
        return (long) TOKEN_BYTES * logins.size();
    }

    /** The user a token stands for, null if it is unknown or was not used for {@code ttl}, to a thousandth. */
    public @Nullable String use(String token, Duration ttl) {
        var login = logins.get(token);
        if (login == null) return null;
        long now = clock.nanoTime();
        long idle = now - login.lastUsedNanos;
        long ttlNanos = ttl.toNanos();
        if (idle > ttlNanos) {
            logins.remove(token, login);
            return null;
        }
        // Not written for each request: all processors read it.
        if (idle > ttlNanos / 1000) login.lastUsedNanos = now;
        return login.user.toStringUtf8();
    }

    void add(String token, ByteString user) {
        if (heapBytes() + TOKEN_BYTES > limitBytes) removeIdle();
        logins.put(token, new Login(user, clock.nanoTime()));
    }

    private void removeIdle() {
        long now = clock.nanoTime();
        logins.entrySet().stream()
                .max(Map.Entry.comparingByValue((a, b) -> Long.compare(now - a.lastUsedNanos, now - b.lastUsedNanos)))
                .ifPresent(idle -> logins.remove(idle.getKey()));
    }

    void removeAllOf(String user) {
        var name = ByteString.copyFromUtf8(user);
        logins.values().removeIf(login -> login.user.equals(name));
    }

    void clear() {
        logins.clear();
    }
}
