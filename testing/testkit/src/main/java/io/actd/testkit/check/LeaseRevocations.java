package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Determines from the log and from responses when leases were revoked or expired. */
final class LeaseRevocations {
    private final Map<ByteString, Long> deleted = new HashMap<>(); // revision, by key
    private final Map<ByteString, KeyValue> last = new HashMap<>(); // the final key-values
    private final Map<Long, List<KeyValue>> attached = new HashMap<>(); // all key-values ever, by lease
    private final Map<Long, Long> revokedNanos = new HashMap<>(); // when a revocation succeeded, by lease
    private final NavigableMap<Long, Long> firstSeen =
            new TreeMap<>(); // when each revision, or a later one, was first seen

    LeaseRevocations(History history) {
        for (Event event : history.log()) add(event);
        for (Operation operation : history.operations()) {
            if (operation.outcome() instanceof Operation.Success success) {
                add(operation, Operation.revision(success.response()));
            }
        }
        long earliest = Long.MAX_VALUE;
        for (Map.Entry<Long, Long> seen : firstSeen.descendingMap().entrySet()) {
            earliest = Math.min(earliest, seen.getValue());
            seen.setValue(earliest);
        }
    }

    private void add(Event event) {
        KeyValue keyValue = event.getKv();
        if (event.getType() == Event.EventType.DELETE) {
            deleted.put(keyValue.getKey(), keyValue.getModRevision());
            last.remove(keyValue.getKey());
        } else {
            last.put(keyValue.getKey(), keyValue);
            if (keyValue.getLease() != 0) {
                attached.computeIfAbsent(keyValue.getLease(), lease -> new ArrayList<>())
                        .add(keyValue);
            }
        }
    }

    private void add(Operation operation, long revision) {
        if (operation.request() instanceof LeaseRevokeRequest revoke) {
            revokedNanos.merge(revoke.getID(), operation.returnNanos(), Math::min);
        }
        firstSeen.merge(revision, operation.returnNanos(), Math::min);
    }

    /** The revision at which its key was deleted; {@link Long#MAX_VALUE} if it was not. */
    long deleteRevision(LeaseHistory lease) {
        return deleted.getOrDefault(ByteString.copyFromUtf8(lease.key()), Long.MAX_VALUE);
    }

    /**
     * Returns the first time at which a client knew that the lease was gone; {@link LeaseHistory#NEVER} if none did.
     */
    long goneNanos(LeaseHistory lease) {
        Map.Entry<Long, Long> seen = firstSeen.ceilingEntry(deleteRevision(lease));
        long observed = seen == null ? LeaseHistory.NEVER : seen.getValue();
        long reported = Math.min(lease.notFoundNanos(), revokedNanos.getOrDefault(lease.id(), LeaseHistory.NEVER));
        return Math.min(reported, Math.min(observed, lease.deletedNanos()));
    }

    /** Returns the key-values that were attached to the lease after it was gone, or that outlived it. */
    List<KeyValue> orphanedKeys(LeaseHistory lease) {
        boolean gone = goneNanos(lease) != LeaseHistory.NEVER;
        long revision = deleteRevision(lease);
        return attached.getOrDefault(lease.id(), List.of()).stream()
                .filter(keyValue ->
                        keyValue.getModRevision() > revision || (gone && keyValue.equals(last.get(keyValue.getKey()))))
                .toList();
    }
}
