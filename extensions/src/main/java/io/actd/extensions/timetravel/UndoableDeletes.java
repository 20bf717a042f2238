package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Selects the mass deletes that an operator should know of. It costs a few lookups in the key index for each, and no
 * I/O.
 */
public final class UndoableDeletes {
    /** A delete of fewer keys counts only if they were a tenth of the store. */
    private static final long MANY_KEYS = 1000;

    UndoableDeletes() {}

    /** Returns the deletes whose keys have not come back, oldest first. */
    public List<MassDelete> of(State state, Permissions reader) {
        var store = state.store();
        return state.table(MassDeletes.class).runs().stream()
                .filter(run -> run.keys() >= Math.min(MANY_KEYS, (run.keys() + store.keyCount()) / 10))
                .filter(run -> !exists(run.lastKey(), store)
                        || !run.sampleKeys().stream().allMatch(key -> exists(key, store)))
                .map(run -> {
                    var prefix = prefix(run, store);
                    return new MassDelete(
                            run.afterRevision(),
                            run.lastRevision(),
                            run.keys(),
                            reader.mayRead(KeyRange.ofPrefix(prefix)) ? prefix : null,
                            RevisionTimes.of(state).millisOf(run.lastRevision()),
                            run.sampleKeys().stream()
                                    .anyMatch(key -> PekkoKeys.isJournal(key.toString(StandardCharsets.ISO_8859_1))));
                })
                .toList();
    }

    private static boolean exists(ByteString key, MvccStore store) {
        return store.index().modRevisionAt(key, store.revision()) > 0;
    }

    /**
     * Returns the prefix to show for a run: its folder, unless that has other keys. An operator recognizes
     * {@code jobs/} sooner than {@code jobs/000}. But an undo of the folder must not reach other keys.
     */
    private static ByteString prefix(MassDeletes.Run run, MvccStore store) {
        if (run.folder().isEmpty() || run.folder().equals(run.prefix())) return run.prefix();
        var folder = KeyRange.ofPrefix(run.folder());
        var deleted = KeyRange.ofPrefix(run.prefix());
        int others = store.index().indexedKeys(KeyRange.of(folder.key(), deleted.key()), 1)
                + store.index().indexedKeys(KeyRange.of(deleted.end(), folder.end()), 1);
        return others == 0 ? run.folder() : run.prefix();
    }
}
