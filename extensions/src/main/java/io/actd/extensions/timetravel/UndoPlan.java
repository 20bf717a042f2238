package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The changes with which an undo restores its range, as of one revision of the store. */
final class UndoPlan {
    // Other commands wait while an undo is applied. All members must have the same limits.
    static final int MAX_KEYS = 100_000;
    static final int MAX_RANGE_KEYS = 1_000_000;
    static final long MAX_BYTES = 128 << 20;

    private static final int MAX_NAMED_KEY_BYTES = 256;

    private final long revision;
    private final UndoRequest request;
    private final MvccStore store;
    private final LeaseTable leases;
    private final RangeHistory history;

    UndoPlan(UndoRequest request, State state, long revision) {
        this.request = request;
        this.store = state.store();
        this.leases = LeaseTable.of(state);
        this.revision = revision;
        this.history = new RangeHistory(store, KeyRange.of(request.getKey(), request.getRangeEnd()));
    }

    /**
     * Returns the extent of the undo, or throws {@link RequestException} if it is not possible. Reads only the index.
     */
    RangeHistory.Extent check() {
        long to = request.getToRevision();
        long since = request.getUnchangedSince();
        boolean guarded = since != 0 || !request.getDryRun();
        EtcdError.KEY_NOT_PROVIDED.throwIf(request.getKey().isEmpty());
        EtcdError.INVALID_REQUEST.throwIf(to < 1, "to_revision must be positive");
        EtcdError.FUTURE_REVISION.throwIf(Math.max(to, since) > revision);
        EtcdError.INVALID_REQUEST.throwIf(
                guarded && since < to, "unchanged_since must be the revision of a dry run, and not before to_revision");
        EtcdError.COMPACTED.throwIf(
                store.checkRevision(to) != null || store.jumps().isLost(since));
        long keys = store.count(KeyRange.of(request.getKey(), request.getRangeEnd()));
        EtcdError.UNDO_TOO_LARGE.throwIf(
                keys > MAX_RANGE_KEYS,
                "the range has " + keys + " keys, and the limit is " + MAX_RANGE_KEYS + "; undo smaller ranges");
        var changed = guarded ? history.firstChangedAfter(since) : null;
        if (changed != null) {
            throw new RequestException(EtcdError.UNDO_CONFLICT, quote(changed) + " changed after revision " + since);
        }
        var extent = history.extent(to, revision);
        EtcdError.UNDO_TOO_LARGE.throwIf(
                extent.keys() > MAX_KEYS || extent.bytes() > MAX_BYTES,
                extent.keys() + " keys with " + extent.bytes() + " bytes have changed, and the limits are " + MAX_KEYS
                        + " keys and " + MAX_BYTES + " bytes; undo smaller ranges");
        return extent;
    }

    static String quote(ByteString key) {
        var start = key.substring(0, Math.min(key.size(), MAX_NAMED_KEY_BYTES));
        return '"' + TextFormat.escapeBytes(start) + (start.size() < key.size() ? "...\"" : "\"");
    }

    /**
     * Passes each change to {@code action} in key order, and returns their numbers. In an event, {@code kv} is the old
     * key-value and {@code prev_kv} the current one. Blocking I/O.
     */
    UndoResponse.Builder forEach(Consumer<Event> action) {
        return forEach(key -> true, action);
    }

    private UndoResponse.Builder forEach(Predicate<byte[]> selected, Consumer<Event> action) {
        var changes = new UndoChanges(id -> leases.find(id) != null, action);
        history.differences(
                request.getToRevision(),
                revision,
                selected,
                difference -> changes.compare(difference.earlier(), difference.later()));
        return changes.counts();
    }

    /** Throws {@link RequestException} if the undo would change a {@link ProtectedKey}. Blocking I/O. */
    void requireUnprotected(Permissions caller) {
        forEach(
                key -> KeyProtection.isCandidate(new String(key, StandardCharsets.ISO_8859_1)),
                protection(caller)::requireUnprotected);
    }

    /** Returns a check that takes its evidence from the keys before and after the undo. */
    KeyProtection protection(Permissions caller) {
        return new KeyProtection(new Neighbors(store, caller, List.of(revision, request.getToRevision()), List.of()));
    }
}
