package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.operation.Permissions;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the keys beside a key, in some revisions of the store and among keys that a client is about to write. A name
 * has one character for each byte. Lookups block. Not thread-safe.
 *
 * <p>The outcome of a lookup reveals something about a key, so it fails with {@code PERMISSION_DENIED} unless the
 * caller may read that key.
 */
final class Neighbors {
    private final MvccStore store;
    private final Permissions caller;
    private final List<Long> revisions;
    private final NavigableMap<String, KeyValue> unwritten = new TreeMap<>();

    Neighbors(MvccStore store, Permissions caller, List<Long> revisions, List<KeyValue> unwritten) {
        this.store = store;
        this.caller = caller;
        this.revisions = revisions;
        unwritten.forEach(kv -> this.unwritten.put(text(kv.getKey()), kv));
    }

    static String text(ByteString bytes) {
        return bytes.toString(StandardCharsets.ISO_8859_1);
    }

    /** Returns whether the key with this name passes a test in any of the states. */
    boolean has(String name, Predicate<KeyValue> test) {
        var key = ByteString.copyFrom(name, StandardCharsets.ISO_8859_1);
        requireRead(KeyRange.of(key, ByteString.EMPTY));
        var own = unwritten.get(name);
        return (own != null && test.test(own))
                || revisions.stream()
                        .map(revision -> store.getAt(key, revision))
                        .filter(Objects::nonNull)
                        .anyMatch(test);
    }

    /** Returns whether the first key with this prefix passes a test in any of the states. */
    boolean hasFirst(String prefix, Predicate<KeyValue> test) {
        var range = KeyRange.ofPrefix(ByteString.copyFrom(prefix, StandardCharsets.ISO_8859_1));
        requireRead(range);
        var own = unwritten.ceilingEntry(prefix);
        return (own != null && own.getKey().startsWith(prefix) && test.test(own.getValue()))
                || revisions.stream()
                        .map(revision -> first(range, revision))
                        .filter(Objects::nonNull)
                        .anyMatch(test);
    }

    void requireRead(KeyRange range) {
        if (caller.mayRead(range)) return;
        throw new RequestException(
                EtcdError.PERMISSION_DENIED,
                "the check for protected keys must read " + UndoPlan.quote(range.key())
                        + ". Grant that, or see --exclude and --allow-protected of actdctl undo");
    }

    private @Nullable KeyValue first(KeyRange range, long revision) {
        for (var keys = store.index().keys(range).ascending(); keys.next(); ) {
            var history = keys.history();
            int position = history.find(revision);
            if (position >= 0 && !history.isTombstone(position)) {
                return store.getAt(ByteString.copyFrom(keys.key()), revision);
            }
        }
        return null;
    }
}
