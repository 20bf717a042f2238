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
    private final Map<Long, List<KeyValue>> hung = new HashMap<>(); // all pairs ever, by lease
    private final Map<Long, Long> revokedNanos = new HashMap<>(); // when a revocation was answered, by lease
    private final NavigableMap<Long, Long> firstSeen = new TreeMap<>(); // time of each revision or a later one

    LeaseRevocations(History history) {
        for (Event event : history.log()) add(event);
        for (Operation operation : history.operations()) {
            if (operation.outcome() instanceof Operation.Answered answer)
                add(operation, Operation.revision(answer.response()));
        }
        long earliest = Long.MAX_VALUE;
        for (Map.Entry<Long, Long> seen : firstSeen.descendingMap().entrySet()) {
            earliest = Math.min(earliest, seen.getValue());
            seen.setValue(earliest);
        }
    }

    private void add(Event event) {
        KeyValue pair = event.getKv();
        if (event.getType() == Event.EventType.DELETE) {
            deleted.put(pair.getKey(), pair.getModRevision());
            last.remove(pair.getKey());
        } else {
            last.put(pair.getKey(), pair);
            if (pair.getLease() != 0)
                hung.computeIfAbsent(pair.getLease(), lease -> new ArrayList<>())
                        .add(pair);
        }
    }

    private void add(Operation answered, long revision) {
        if (answered.request() instanceof LeaseRevokeRequest revoke)
            revokedNanos.merge(revoke.getID(), answered.returnNanos(), Math::min);
        firstSeen.merge(revision, answered.returnNanos(), Math::min);
    }

    /** Whether the key of the story was ever put. */
    boolean hadKey(LeaseHistory story) {
        return hung.containsKey(story.id());
    }

    /** The revision at which its key was deleted; {@link Long#MAX_VALUE} if it was not. */
    long revision(LeaseHistory story) {
        return deleted.getOrDefault(ByteString.copyFromUtf8(story.key()), Long.MAX_VALUE);
    }

    /** The first time at which a client knew that the lease had ended; {@link LeaseHistory#NEVER} if none did. */
    long nanos(LeaseHistory story) {
        Map.Entry<Long, Long> seen = firstSeen.ceilingEntry(revision(story));
        long shown = seen == null ? LeaseHistory.NEVER : seen.getValue();
        long told = Math.min(story.refusedNanos(), revokedNanos.getOrDefault(story.id(), LeaseHistory.NEVER));
        return Math.min(told, Math.min(shown, story.deletedNanos()));
    }

    /** Pairs that were attached to the lease after its end, or that still exist although the lease has ended. */
    List<KeyValue> leftBy(LeaseHistory story) {
        boolean ended = nanos(story) != LeaseHistory.NEVER;
        long revision = revision(story);
        return hung.getOrDefault(story.id(), List.of()).stream()
                .filter(pair -> pair.getModRevision() > revision || (ended && pair.equals(last.get(pair.getKey()))))
                .toList();
    }
}
