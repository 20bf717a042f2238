package io.actd.statemachine;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a feature adds to the replicated state: a {@link Table} in a bucket of its own, its commands, and its part in
 * applying all commands. An instance has no state, because it serves every store in the process.
 *
 * <p>All members must have the same extensions, in the same order. A member refuses to open a store that has records in
 * the bucket of an extension that it lacks, and it stops at an entry whose command or fields none of its extensions
 * knows.
 */
@ExtensionApi
public interface StateExtension {
    /**
     * What a table is loaded from.
     *
     * @param state has the key-values, the tables of the core and those of the earlier extensions
     */
    record Source(BufferedBackend backend, State state, StateMachine.Options options, Environment environment) {}

    /**
     * Returns the bucket in which the table keeps its records. Snapshots, backups and restores include it. Null if
     * there is no table.
     */
    default @Nullable NamedBucket bucket() {
        return null;
    }

    /**
     * Chooses the records that a restore keeps in a {@link #bucket} of {@link NamedBucket.Content#MEMBERSHIP}, which it
     * otherwise empties. Blocking I/O.
     *
     * @param kept takes the key and the value of each
     */
    default void restoreMembership(Backend backup, BiConsumer<byte[], byte[]> kept) {}

    /**
     * Loads the table when a store is opened or received from the leader. {@link State#table} then finds it by its
     * class. Blocking I/O.
     *
     * @throws IllegalStateException if a record is malformed
     */
    default @Nullable Table load(Source source) {
        return null;
    }

    /**
     * Returns a new listener for a store that is about to be loaded, or null. It sees each stored change during the
     * load, or else restores what it has saved in a checkpoint. It then sees each write, so it needs no records of its
     * own. {@link State#table} finds it by its class.
     */
    default @Nullable WriteListener newWriteListener() {
        return null;
    }

    /** Returns the command of a log entry, or null if it is not a command of this extension. */
    default @Nullable Command decode(InternalRaftRequest entry) {
        return null;
    }

    /** Returns the numbers of the fields that the steps add to the entries of other commands. */
    default Set<Integer> entryFields() {
        return Set.of();
    }

    /** Returns the steps that decorate every command. The first step of the first extension is the outermost. */
    default List<ApplyStep> applySteps() {
        return List.of();
    }
}
