package io.actd.statemachine.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.wal.WalRecovery;
import io.actd.raft.LogRollbackException;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a member's store directories: {@link #INITIAL_NAME} for its initial store, and {@code db-<index>} for each
 * snapshot received from a leader. The active store is the newest one that matches the WAL, so a received store becomes
 * active when the WAL has its snapshot record.
 *
 * <p>At most one store is <i>pending</i>: it was received, in part or completely, and has not been {@link #takePending
 * taken} to be installed. The next transfer continues in that store, and the directory keeps its name.
 *
 * <p>In a data directory of release 0.5.0 or earlier, the initial store is named {@code db}. Such a directory keeps its
 * layout and gets no {@link PlaceholderFile}, so that the member can be rolled back.
 *
 * <p>Thread-safe, as long as each store is handled by one thread.
 */
public final class StoreDirectories {
    /** The directory of the store with which a member is created or restored. */
    public static final String INITIAL_NAME = nameOf(0);

    private static final Logger LOG = LoggerFactory.getLogger(StoreDirectories.class);

    /** An empty directory that exists while the initial store is being created. */
    private static final String CREATING = "db.creating";

    // The names sort in the order of their index, with the initial store first.
    private static final Pattern NAME = Pattern.compile("db(-[0-9a-f]{16})?");

    /** An open backend with the name of its directory. */
    public record OpenStore(String name, Backend backend) {}

    private final BackendFactory backendFactory;
    private final Environment environment;
    private final Path parent;

    /** The index in the name of the pending store, or 0 if there is none. */
    private volatile long pendingIndex;

    /** Manages the stores in {@code parent}, which must exist. */
    public StoreDirectories(BackendFactory backendFactory, Environment environment, Path parent) {
        this.backendFactory = backendFactory;
        this.environment = environment;
        this.parent = parent;
    }

    /** Returns the directory name for a snapshot at this index. */
    public static String nameOf(long index) {
        return "db-%016x".formatted(index);
    }

    /**
     * Opens the store that matches the WAL. If the newest store is another one and is readable, it becomes the pending
     * store. All others are deleted, in whatever state a crash left them. If no store matches, nothing is deleted and
     * the oldest one is opened, so that the caller can diagnose the mismatch.
     *
     * @throws UncheckedIOException if no store matches and one cannot be read; a {@link CorruptStoreException} if that
     *     one is damaged
     */
    public OpenStore openFor(WalRecovery wal) {
        var names = names();
        if (names.getFirst().equals(INITIAL_NAME) || environment.disk().exists(parent.resolve(PlaceholderFile.NAME))) {
            PlaceholderFile.ensure(environment, parent);
        }
        boolean walIsComplete = wal.snapshot().index() == 0;
        if (walIsComplete && indexOf(names.getLast()) == 0) return openOrCreateInitial(names.getLast());
        UncheckedIOException unreadable = null;
        pendingIndex = 0;
        for (var name : names.reversed()) {
            OpenStore store = null;
            try {
                store = open(name);
                if (matchesWal(store, wal)) {
                    boolean keepsNewest = unreadable == null && !name.equals(names.getLast());
                    deleteOthers(names, name, keepsNewest);
                    return store;
                }
                LOG.info("store {} does not match the WAL", parent.resolve(name));
                store.backend().close();
            } catch (UncheckedIOException e) {
                LOG.warn("failed to read store {}", parent.resolve(name), e);
                if (unreadable == null) unreadable = e;
                if (store != null) store.backend().close();
            } catch (Throwable e) {
                if (store != null) store.backend().close();
                throw e;
            }
        }
        if (unreadable != null) throw unreadable;
        return open(names.getFirst());
    }

    /** Deletes all stores but the active one. The newest one becomes the pending store instead, if it is kept. */
    private void deleteOthers(List<String> names, String active, boolean keepsNewest) {
        if (keepsNewest) pendingIndex = indexOf(names.getLast());
        for (var name : keepsNewest ? names.subList(0, names.size() - 1) : names) {
            if (!name.equals(active)) delete(name);
        }
    }

    /**
     * A storage engine cannot open a database whose creation a power loss has interrupted, and cannot tell it from a
     * corrupt one.
     */
    private OpenStore openOrCreateInitial(String name) {
        var disk = environment.disk();
        var marker = parent.resolve(CREATING);
        OpenStore store = null;
        try {
            if (disk.exists(marker)) delete(name);
            else if (!disk.exists(parent.resolve(name))) disk.createDirectories(marker);
            store = open(name);
            disk.delete(marker);
            disk.syncDirectory(parent);
            return store;
        } catch (IOException e) {
            if (store != null) store.backend().close();
            throw new UncheckedIOException("cannot create a store in " + parent, e);
        }
    }

    /** Replaces all stores, which must be closed, with an empty one. The WAL must have every entry. */
    public OpenStore recreateInitial() {
        for (var name : names()) delete(name);
        pendingIndex = 0;
        PlaceholderFile.ensure(environment, parent);
        return openOrCreateInitial(INITIAL_NAME);
    }

    /**
     * Returns the name of the oldest store, for a member that can use none. That store stays on the disk until it is
     * replaced. The newest of the others becomes the pending store.
     */
    public String keepUnusable() {
        var names = names();
        pendingIndex = names.size() == 1 ? 0 : indexOf(names.getLast());
        return names.getFirst();
    }

    private static long indexOf(String name) {
        return name.equals("db") ? 0 : Long.parseUnsignedLong(name.substring("db-".length()), 16);
    }

    /**
     * Checks that the WAL can continue from the last entry applied to the store.
     *
     * @throws CorruptStoreException if the store has lost entries
     * @throws LogRollbackException if the WAL has
     */
    public static void requireMatch(OpenStore store, WalRecovery wal) {
        if (matchesWal(store, wal)) return;
        var applied = ConsistentIndex.read(store.backend());
        var reason = "the store " + store.name() + " ends at entry " + applied.index() + " of term "
                + applied.term() + ", which is not in the log from entry "
                + wal.snapshot().index() + " to " + wal.lastIndex();
        throw applied.index() < Math.max(1, wal.snapshot().index())
                ? new CorruptStoreException(reason)
                : new LogRollbackException(reason);
    }

    /** Returns whether the WAL can continue from the last entry applied to the store. */
    private static boolean matchesWal(OpenStore store, WalRecovery wal) {
        var applied = ConsistentIndex.read(store.backend());
        boolean complete = applied.index() > 0 || indexOf(store.name()) == 0;
        return complete
                && applied.index() >= wal.snapshot().index()
                && applied.index() <= wal.lastIndex()
                && applied.term() == wal.termAt(applied.index());
    }

    /** Returns the names of the stores in {@code parent}, the oldest first. Blocking I/O. */
    public static List<String> list(Disk disk, Path parent) {
        return UncheckedIo.get("cannot list " + parent, () -> disk.list(parent)).stream()
                .filter(name -> NAME.matcher(name).matches() && disk.isDirectory(parent.resolve(name)))
                .toList();
    }

    private List<String> names() {
        var names = list(environment.disk(), parent);
        return names.isEmpty() ? List.of(INITIAL_NAME) : names;
    }

    /**
     * Opens or creates the store with this name. Blocking I/O.
     *
     * @throws UncheckedIOException as in {@link BackendFactory#open}
     */
    public OpenStore open(String name) {
        var directory = parent.resolve(name);
        UncheckedIo.run("cannot create " + directory, () -> environment.disk().createDirectories(directory));
        return new OpenStore(name, backendFactory.open(directory, environment));
    }

    /**
     * Starts receiving a snapshot from the leader, which must be newer than every store in use. It continues in the
     * pending store if that is possible, and otherwise replaces it with an empty one. The pending store must be closed.
     * Blocking I/O.
     */
    public SnapshotRestorer newRestorer(long incarnationId, SnapshotMetadata metadata) {
        // If a name were ahead of its store, a later snapshot could get the name of the store in use.
        if (pendingIndex != 0 && pendingIndex <= metadata.index()) {
            try {
                return openPending(incarnationId, metadata);
            } catch (UncheckedIOException e) {
                LOG.warn("failed to read store {}; receiving the whole snapshot again", nameOf(pendingIndex), e);
            }
        }
        deletePendingUpTo(Long.MAX_VALUE);
        delete(nameOf(metadata.index()));
        pendingIndex = metadata.index();
        return openPending(incarnationId, metadata);
    }

    private SnapshotRestorer openPending(long incarnationId, SnapshotMetadata metadata) {
        var backend = open(nameOf(pendingIndex)).backend();
        try {
            return new SnapshotRestorer(backend, environment, incarnationId, metadata);
        } catch (Throwable e) {
            try (backend) {
                throw e;
            }
        }
    }

    /** Returns the name of the pending store, which from now on belongs to the caller. */
    public String takePending() {
        var name = nameOf(pendingIndex);
        pendingIndex = 0;
        return name;
    }

    /**
     * Deletes the pending store, which must be closed, if it was created for a snapshot up to this index. Blocking I/O.
     */
    public void deletePendingUpTo(long index) {
        if (pendingIndex != 0 && pendingIndex <= index) delete(takePending());
    }

    /**
     * Deletes a closed store, if it exists. Blocking I/O.
     *
     * @throws UncheckedIOException if the disk fails
     */
    public void delete(String name) {
        var directory = parent.resolve(name);
        UncheckedIo.run("cannot delete " + directory, () -> {
            environment.failpoints().hit("store-before-delete");
            backendFactory.delete(directory, environment);
            environment.failpoints().hit("store-after-delete-before-dirsync");
            environment.disk().syncDirectory(parent);
        });
    }
}
