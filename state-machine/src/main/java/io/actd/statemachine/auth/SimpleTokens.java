package io.actd.statemachine.auth;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.statemachine.operation.State;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The simple tokens that this member has applied (spec A-23). Each identifies a user, and expires when it is idle for
 * too long. They are kept only in memory. Thread-safe.
 */
public final class SimpleTokens {
    /** The memory for all tokens of a member. */
    public static final MemoryBudgets.Part MEMORY =
            new MemoryBudgets.Part(MemoryBudgets.Budget.CACHES, "tokens", 1, 10);

    private static final int TOKEN_BYTES = 200;

    private static final class Login {
        /** Shared with the user's record, so a long name costs nothing here. */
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

    /**
     * Creates an empty table. Beyond {@code limitBytes}, the user with the most tokens loses the least recently used
     * one, whose client must authenticate again.
     */
    public SimpleTokens(Clock clock, long limitBytes) {
        this.clock = clock;
        this.limitBytes = limitBytes;
    }

    /** Estimates the heap that the tokens take, in bytes. */
    public long heapBytes() {
        return (long) TOKEN_BYTES * logins.size();
    }

    /**
     * Returns the user of a token and refreshes it. Returns null if it is unknown or was idle for longer than
     * {@code ttl}, with a precision of a thousandth of that.
     */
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
        // Not updated on every request, because all CPUs read this cache line.
        if (idle > ttlNanos / 1000) login.lastUsedNanos = now;
        return login.user.toStringUtf8();
    }

    /** Adds a token, and evicts another one if the limit is reached. */
    public synchronized void add(String token, ByteString user) {
        if (heapBytes() + TOKEN_BYTES > limitBytes) removeIdle();
        logins.put(token, new Login(user, clock.nanoTime()));
    }

    private void removeIdle() {
        long now = clock.nanoTime();
        var counts = HashMultiset.create(Iterables.transform(logins.values(), login -> login.user));
        int most = counts.elementSet().stream().mapToInt(counts::count).max().orElse(0);
        logins.entrySet().stream()
                .filter(entry -> counts.count(entry.getValue().user) == most)
                .max(Map.Entry.comparingByValue((a, b) -> Long.compare(now - a.lastUsedNanos, now - b.lastUsedNanos)))
                .ifPresent(idle -> logins.remove(idle.getKey()));
    }

    /** Returns whether this member has the token, even if it has expired. */
    public boolean contains(String token) {
        return logins.containsKey(token);
    }

    void remove(String token) {
        logins.remove(token);
    }

    void removeAllOf(String user) {
        var name = ByteString.copyFromUtf8(user);
        logins.values().removeIf(login -> login.user.equals(name));
    }

    void clear() {
        logins.clear();
    }

    /** Returns the tokens of a state. */
    public static SimpleTokens of(State state) {
        return state.table(AuthTable.class).tokens();
    }
}
