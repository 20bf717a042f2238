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

/** Finds the ends of leases in the log and in answers. */
final class LeaseRevocations {
    private final Map<ByteString, Long> deleted = new HashMap<>(); // revision, by key
    private final Map<ByteString, KeyValue> last = new HashMap<>(); // the pairs at the end
    private final Map<Long, List<KeyValue>> attached = new HashMap<>(); // all pairs ever, by lease
    private final Map<Long, Long> revokedNanos = new HashMap<>(); // when a revocation was answered, by lease
    private final NavigableMap<Long, Long> firstSeen = new TreeMap<>(); // time of each revision or a later one

    LeaseRevocations(History history) {
        for (Event event : history.log()) add(event);
        for (Operation operation : history.operations()) {
            if (operation.outcome() instanceof Operation.Success success)
                add(operation, Operation.revision(success.response()));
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
            if (keyValue.getLease() != 0)
                attached.computeIfAbsent(keyValue.getLease(), lease -> new ArrayList<>())
                        .add(keyValue);
        }
    }

    private void add(Operation operation, long deleteRevision) {
        if (operation.request() instanceof LeaseRevokeRequest revoke)
            revokedNanos.merge(revoke.getID(), operation.returnNanos(), Math::min);
        firstSeen.merge(deleteRevision, operation.returnNanos(), Math::min);
    }

    /** Whether the key of the story was ever put. */
    boolean hadKey(LeaseHistory lease) {
        return attached.containsKey(lease.id());
    }

    /** The revision at which its key was deleted; {@link Long#MAX_VALUE} if it was not. */
    long deleteRevision(LeaseHistory lease) {
        return deleted.getOrDefault(ByteString.copyFromUtf8(lease.key()), Long.MAX_VALUE);
    }

    /** The first time at which a client knew that the lease had ended; {@link LeaseHistory#NEVER} if none did. */
    long goneNanos(LeaseHistory lease) {
        Map.Entry<Long, Long> seen = firstSeen.ceilingEntry(deleteRevision(lease));
        long observed = seen == null ? LeaseHistory.NEVER : seen.getValue();
        long reported = Math.min(lease.notFoundNanos(), revokedNanos.getOrDefault(lease.id(), LeaseHistory.NEVER));
        return Math.min(reported, Math.min(observed, lease.deletedNanos()));
    }

    /** Pairs that were attached to the lease after its end, or that still exist although the lease has ended. */
    List<KeyValue> orphanedKeys(LeaseHistory lease) {
        boolean gone = goneNanos(lease) != LeaseHistory.NEVER;
        long deleteRevision = deleteRevision(lease);
        return attached.getOrDefault(lease.id(), List.of()).stream()
                .filter(keyValue -> keyValue.getModRevision() > deleteRevision
                        || (gone && keyValue.equals(last.get(keyValue.getKey()))))
                .toList();
    }
}
