package io.actd.statemachine;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.State;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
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
     * @param stored returns the value that the backup has for a key in the bucket, or null
     * @param kept takes the key and the value of each
     */
    default void restoreMembership(Function<byte[], byte @Nullable []> stored, BiConsumer<byte[], byte[]> kept) {}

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

    /**
     * The replicated state of a {@link StateExtension} in one store. Only the writer thread modifies a table, while it
     * applies an entry. Any thread may read it.
     *
     * <p>A table stores a change by putting a record into its bucket of the {@code BufferedBackend}. The next flush
     * writes the records of all tables and the applied index atomically, so a table needs no recovery of its own.
     *
     * <p>No memory budget counts the heap of a table, so a table must limit itself to a few megabytes.
     */
    interface Table {
        /** Observes each command after it was applied or rejected. What it changes must depend only on the log. */
        default void onApplied(State state, InternalRaftRequest entry) {}

        /** Puts the records that the table has held back, for example because they change with every command. */
        default void beforeFlush() {}

        /** Returns whether the leader must renew this lease when its TTL has passed, instead of revoking it. */
        default boolean keepsAlive(LeaseTable.LeaseInfo lease) {
            return false;
        }
    }

    /**
     * Describes a bucket to the code that writes, restores and exports snapshot files, which identify buckets by name.
     *
     * @param name the name in a snapshot file, in ASCII. It must never change
     * @param lostInExport tells the user what an export to etcd loses with this bucket; empty for a bucket of etcd
     */
    record NamedBucket(Bucket bucket, String name, Content content, String lostInExport) {
        /** What a bucket holds, which decides what a restore does with it (spec FM-82). */
        public enum Content {
            /** The records are restored unchanged. */
            DATA,
            /**
             * The records are restored, except for those that the new cluster writes itself, such as the applied index.
             */
            METADATA,
            /** The records describe the old cluster, and are dropped. */
            MEMBERSHIP
        }

        /** The buckets of etcd, sorted by name. */
        public static final List<NamedBucket> ETCD = Stream.of(Bucket.values())
                .filter(Bucket::isEtcd)
                .map(NamedBucket::ofEtcd)
                .toList();

        private static NamedBucket ofEtcd(Bucket bucket) {
            var content =
                    switch (bucket) {
                        case CLUSTER, META -> Content.METADATA;
                        case MEMBERS, MEMBERS_REMOVED -> Content.MEMBERSHIP;
                        default -> Content.DATA;
                    };
            return new NamedBucket(bucket, new String(bucket.etcdName(), StandardCharsets.US_ASCII), content, "");
        }

        /** Returns the buckets of etcd and of these extensions, sorted by name as in a snapshot file. */
        public static List<NamedBucket> all(List<StateExtension> extensions) {
            return Stream.concat(
                            ETCD.stream(),
                            extensions.stream().map(StateExtension::bucket).filter(Objects::nonNull))
                    .sorted(Comparator.comparing(NamedBucket::name))
                    .toList();
        }
    }
}
