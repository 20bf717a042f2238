package io.actd.statemachine.kv;

import com.google.protobuf.Empty;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RevisionJumpRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.time.Instant;
import java.util.List;

/**
 * Raises the revision of a recovered cluster above all revisions that clients may have seen before (ADR 30).
 *
 * <p>The data knows neither the writes that were lost nor other recoveries from the same data. So the new revision
 * follows from the time, at a rate that few clusters sustain with their writes.
 *
 * @param unixMillis the time of the recovery
 */
public record RevisionJump(long unixMillis) implements Command.Internal {
    /**
     * The record of bucket {@code meta} with which a restore asks for a jump at the next entry. That is the no-op of
     * the first leader, whose term is the time of the restore. Members that were restored at different times thus
     * agree.
     */
    public static final byte[] PENDING = RecordCodec.utf8("pendingRevisionJump");

    // These keep the target below 2^63 / 10^6, because an offset of the Pekko journal appends six digits to a revision.
    private static final long REVISIONS_PER_MILLI = 10;
    private static final long FIRST_MILLIS =
            Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();
    private static final long LAST_MILLIS =
            Instant.parse("2050-01-01T00:00:00Z").toEpochMilli();

    /** The jump of a store whose revision is ahead of the clock. */
    private static final long FALLBACK_REVISIONS = 1_000_000_000;

    /** Returns the log entry of this jump. */
    @Override
    public InternalRaftRequest request() {
        return InternalRaftRequest.newBuilder()
                .setRevisionJump(RevisionJumpRequest.getDefaultInstance())
                .setUnixMillis(unixMillis)
                .build();
    }

    /** Returns the revision to which a store at this revision jumps. */
    public long target(long revision) {
        long ofClock = (Math.clamp(unixMillis, FIRST_MILLIS, LAST_MILLIS) - FIRST_MILLIS) * REVISIONS_PER_MILLI;
        return ofClock > revision ? ofClock : revision + FALLBACK_REVISIONS;
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        return () -> {
            var store = state.store();
            store.jumpTo(target(store.revision()));
            return new Result(Empty.getDefaultInstance(), null, new RevisionEvents(store.revision(), List.of()));
        };
    }
}
