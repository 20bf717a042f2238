package io.actd.extensions.inspection;

import com.google.protobuf.ByteString;
import io.actd.extensions.inspection.kubernetes.KubernetesDecoder;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.protocol.PluginKeys;
import io.actd.protocol.extension.HeldLock;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.operation.Permissions;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells from the keys and values that clients write which of them hold a lock, or may hold one. The store itself has no
 * record of locks.
 */
final class LockRecognizer {
    private static final int MAX_VALUE_BYTES = 256;

    /** Only this much of a key or a value is matched against patterns. */
    private static final int MAX_MATCHED_BYTES = 1024;

    /** The last segment of a waiter's key: its lease in hex. actd-client appends a counter. */
    private static final Pattern WAITER = Pattern.compile("(-?[0-9a-f]+)(-[0-9]+)?");

    private static final int MAX_WAITER_BYTES = 40;
    private static final ByteString READ = ByteString.copyFromUtf8("/read/");
    private static final ByteString WRITE = ByteString.copyFromUtf8("/write/");

    /** What {@code ActdLease} writes to {@code PREFIXlease/NAME}: the owner, and a line with a UUID. */
    private static final Pattern PEKKO_VALUE = Pattern.compile("([^\\n]*)\\n" + PluginKeys.UUID_PATTERN);

    private final MvccStore store;
    private final Permissions caller;
    private final ByteString servicePrefix;
    private long readBytes;

    LockRecognizer(MvccStore store, Permissions caller, ByteString servicePrefix) {
        this.store = store;
        this.caller = caller;
        this.servicePrefix = servicePrefix;
    }

    /** Returns the size of the key-values that it has read so far. */
    long readBytes() {
        return readBytes;
    }

    /** Returns false if the key's name rules out that it holds a lock. */
    static boolean isCandidate(ByteString key, long leaseId) {
        return queuePrefix(key, leaseId) != null || start(key).contains("lease/");
    }

    /**
     * Returns what a {@link #isCandidate candidate} holds, or null. The caller must be allowed to read it. Blocking
     * I/O.
     */
    @Nullable
    HeldLock heldBy(ByteString key, long leaseId) {
        var prefix = queuePrefix(key, leaseId);
        return prefix == null ? pekkoLease(key) : headOfQueue(prefix, key);
    }

    private @Nullable HeldLock pekkoLease(ByteString key) {
        var holder = read(key);
        if (holder == null) return null;
        var value = PEKKO_VALUE.matcher(start(holder.getValue()));
        if (!value.matches()) return null;
        return HeldLock.newBuilder()
                .setKind(HeldLock.Kind.PEKKO_LEASE)
                .setName(key)
                .setKey(key)
                .setValue(cut(holder.getValue().substring(0, value.end(1))))
                .build();
    }

    /**
     * Returns the lock or election that a key holds; null unless it is the oldest of a queue that the caller may read
     * (spec LK-1).
     */
    private @Nullable HeldLock headOfQueue(ByteString prefix, ByteString key) {
        var queue = KeyRange.ofPrefix(prefix);
        if (!mayRead(queue) || !key.equals(store.index().firstCreatedKey(queue))) return null;
        var holder = read(key);
        if (holder == null) return null;
        var kind = kindOf(prefix, holder);
        if (kind == null) return null;
        // actd-client's read-write lock has two queues, of which only the one with the older key holds it.
        var opposite = prefix.endsWith(READ)
                ? sibling(prefix, READ, WRITE)
                : prefix.endsWith(WRITE) ? sibling(prefix, WRITE, READ) : null;
        if (opposite != null
                && (!mayRead(opposite) || store.index().lastCreatedKey(opposite, holder.getCreateRevision()) != null)) {
            return null;
        }
        return HeldLock.newBuilder()
                .setKind(kind)
                .setName(prefix.substring(0, prefix.size() - 1))
                .setKey(key)
                .setValue(cut(holder.getValue()))
                .setWaiters(Math.max(0, store.count(queue) - 1) + (opposite == null ? 0 : store.count(opposite)))
                .build();
    }

    /**
     * Returns whether a queue is a lock or an election, or null if its key is known to be something else. Only the
     * recipes of actd-client append a counter to the lease ID. The locks and elections of etcd's clients have exactly
     * the keys of a registry whose entries are named after their leases.
     */
    private HeldLock.@Nullable Kind kindOf(ByteString prefix, KeyValue oldest) {
        var value = oldest.getValue();
        boolean hasCounter = start(oldest.getKey().substring(prefix.size())).lastIndexOf('-') > 0;
        if (hasCounter) return value.isEmpty() ? HeldLock.Kind.LOCK : HeldLock.Kind.ELECTION;
        boolean isInstance = prefix.startsWith(servicePrefix) && start(value).startsWith("{");
        return isInstance || KubernetesDecoder.mayBeObject(value) ? null : HeldLock.Kind.UNKNOWN;
    }

    private boolean mayRead(KeyRange range) {
        return caller.isRoot() || caller.mayRead(range);
    }

    private @Nullable KeyValue read(ByteString key) {
        var found = store.getAt(key, store.revision());
        if (found != null) readBytes += Math.max(RangeSelection.MIN_KEY_BYTES, found.getSerializedSize());
        return found;
    }

    private static String start(ByteString bytes) {
        return bytes.substring(0, Math.min(bytes.size(), MAX_MATCHED_BYTES)).toString(StandardCharsets.ISO_8859_1);
    }

    /** Returns a copy, because a substring would retain the whole value. */
    private static ByteString cut(ByteString value) {
        return ByteString.copyFrom(
                value.substring(0, Math.min(value.size(), MAX_VALUE_BYTES)).toByteArray());
    }

    private static KeyRange sibling(ByteString prefix, ByteString segment, ByteString replacement) {
        return KeyRange.ofPrefix(
                prefix.substring(0, prefix.size() - segment.size()).concat(replacement));
    }

    /** Returns the key up to and including its last slash if the rest names the lease, otherwise null. */
    private static @Nullable ByteString queuePrefix(ByteString key, long leaseId) {
        var tail = key.substring(Math.max(0, key.size() - MAX_WAITER_BYTES)).toString(StandardCharsets.ISO_8859_1);
        int slash = tail.lastIndexOf('/');
        var waiter = WAITER.matcher(tail.substring(slash + 1));
        if (slash < 0 || !waiter.matches()) return null;
        // Go prints a negative ID with a sign, and actd-client as unsigned.
        var hex = waiter.group(1);
        boolean named = Long.toString(leaseId, 16).equals(hex)
                || Long.toHexString(leaseId).equals(hex);
        return named ? key.substring(0, key.size() - tail.length() + slash + 1) : null;
    }
}
