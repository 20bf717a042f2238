package io.actd.statemachine.auth;

import com.google.common.collect.TreeMultimap;
import com.google.common.hash.Hashing;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.statemachine.operation.State;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The JWTs that members reject although their signatures are valid. Each is a record of the bucket {@code auth}, whose
 * key is the token's {@link #id} and whose value is its expiry. Modified by the writer thread; any thread may read.
 */
public final class RevokedTokens {
    static final int MAX_PER_USER = 1000;

    /** How long a record outlasts its token, because the clocks of the members differ. */
    static final Duration MARGIN = Duration.ofHours(1);

    private static final String PREFIX = "revoked/";

    private final BufferedBackend backend;

    /** The expiry of each token, in milliseconds since the epoch. */
    private final NavigableMap<String, Long> expiries = new ConcurrentSkipListMap<>();

    /** The same IDs by their expiry, so that a logout visits only the obsolete ones. Writer thread only. */
    private final TreeMultimap<Long, String> byExpiry = TreeMultimap.create();

    RevokedTokens(BufferedBackend backend) {
        this.backend = backend;
        backend.forEach(Bucket.AUTH, (key, record) -> {
            var name = RecordCodec.text(key);
            if (name.startsWith(PREFIX)) remember(name, RecordCodec.uint64(record));
        });
    }

    /** Returns the revoked tokens of a state. */
    public static RevokedTokens of(State state) {
        return state.table(AuthTable.class).revoked();
    }

    /**
     * Returns {@code revoked/USER/TOKEN}, with hashes in hex. The signature is left out, because anybody can turn one
     * of ECDSA into another valid one.
     */
    public static String id(String user, String token) {
        return PREFIX + hash(user) + "/" + hash(token.substring(0, Math.max(0, token.lastIndexOf('.'))));
    }

    private static String hash(String text) {
        return Hashing.sha256()
                .hashString(text, StandardCharsets.UTF_8)
                .toString()
                .substring(0, 32);
    }

    /** Returns whether this JWT of this user is revoked. */
    public boolean contains(String user, String token) {
        return !expiries.isEmpty() && expiries.containsKey(id(user, token));
    }

    /** Returns whether the JWT with this {@link #id} is revoked. */
    public boolean containsId(String id) {
        return expiries.containsKey(id);
    }

    /** Returns whether the user of the token with this ID is below the limit. */
    boolean hasRoomFor(String id, long nowMillis) {
        var user = id.substring(0, id.lastIndexOf('/') + 1);
        return expiries.subMap(user, user + Character.MAX_VALUE).values().stream()
                        .filter(expiry -> !isObsolete(expiry, nowMillis))
                        .count()
                < MAX_PER_USER;
    }

    /** Adds a token, and removes those that have long expired. */
    void add(String id, long expiresMillis, long nowMillis) {
        while (!byExpiry.isEmpty() && isObsolete(byExpiry.keySet().first(), nowMillis)) {
            for (var obsolete : byExpiry.removeAll(byExpiry.keySet().first())) {
                backend.delete(Bucket.AUTH, RecordCodec.utf8(obsolete));
                expiries.remove(obsolete);
            }
        }
        backend.put(Bucket.AUTH, RecordCodec.utf8(id), RecordCodec.uint64(expiresMillis));
        remember(id, expiresMillis);
    }

    private void remember(String id, long expiresMillis) {
        var earlier = expiries.put(id, expiresMillis);
        if (earlier != null) byExpiry.remove(earlier, id);
        byExpiry.put(expiresMillis, id);
    }

    private static boolean isObsolete(long expiresMillis, long nowMillis) {
        return expiresMillis < nowMillis - MARGIN.toMillis();
    }
}
