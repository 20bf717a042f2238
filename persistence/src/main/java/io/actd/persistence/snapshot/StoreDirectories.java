package io.actd.persistence.snapshot;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendFactory;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.state.ConsistentIndexReader;
import io.actd.persistence.wal.WalRecovery;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directories of a member's stores: {@code db}, in which it began, and {@code db-<index>} for each store received from a
 * leader. The newest store that fits the log is the member's store: a received store counts from the moment the log has its mark.
 * Safe for use by several threads, each store by one.
 */
public final class StoreDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(StoreDirectories.class);
    private static final String INITIAL_NAME = "db";
    // Sorted as text, the names are in the order of their index, with FIRST before them.
    private static final Pattern NAME = Pattern.compile("db(-[0-9a-f]{16})?");

    /** A store's name and its engine, opened. */
    public record OpenStore(String name, Backend backend) {}

    private final BackendFactory backendFactory;
    private final Environment environment;
    private final Path parent;

    /** @param parent where the directories are; exists */
    public StoreDirectories(BackendFactory backendFactory, Environment environment, Path parent) {
        this.backendFactory = backendFactory;
        this.environment = environment;
        this.parent = parent;
    }

    /** The name of a store received up to this index. */
    public static String nameOf(long index) {
        return "db-%016x".formatted(index);
    }

    /**
     * Opens the store that goes with the log and removes all others: those it replaced, and those that were never installed, in
     * whatever state a crash left them. If no store goes with the log, nothing is removed and the first is opened; the caller
     * then finds out what is wrong.
     */
    public OpenStore openFor(WalRecovery wal) {
        var names = names();
        UncheckedIOException unreadable = null;
        for (var name : names.reversed()) {
            OpenStore store = null;
            try {
                store = open(name);
                if (matchesWal(store, wal)) {
                    names.stream().filter(other -> !other.equals(name)).forEach(this::delete);
                    return store;
                }
                LOG.info("store {} does not go with the log", parent.resolve(name));
                store.backend().close();
            } catch (UncheckedIOException e) {
                LOG.warn("store {} can not be read", parent.resolve(name), e);
                if (unreadable == null) unreadable = e;
                if (store != null) store.backend().close();
            }
        }
        if (unreadable != null) throw unreadable;
        return open(names.getFirst());
    }

    /** Whether the log can go on from the last entry applied to the store. */
    private static boolean matchesWal(OpenStore store, WalRecovery wal) {
        var applied = ConsistentIndexReader.entry(store.backend());
        boolean complete = applied.index() > 0 || store.name().equals(INITIAL_NAME);
        return complete
                && applied.index() >= wal.snapshot().index()
                && applied.index() <= wal.lastIndex()
                && applied.term() == wal.termAt(applied.index());
    }

    private List<String> names() {
        try {
            var names = new ArrayList<>(environment.disk().list(parent).stream()
                    .filter(name -> NAME.matcher(name).matches())
                    .toList());
            if (names.isEmpty()) names.add(INITIAL_NAME);
            return names;
        } catch (IOException e) {
            throw failed("list", parent, e);
        }
    }

    /** Opens a store that was received; blocking I/O. */
    public OpenStore open(String name) {
        var directory = parent.resolve(name);
        try {
            environment.disk().createDirectories(directory);
        } catch (IOException e) {
            throw failed("create", directory, e);
        }
        return new OpenStore(name, backendFactory.open(directory, environment));
    }

    /** Begins a store for a copy from a leader. No store of the same index may be in use. Blocking I/O. */
    public SnapshotRestorer newRestorer(long clusterId, SnapshotMetadata metadata) {
        var name = nameOf(metadata.index());
        delete(name);
        return new SnapshotRestorer(open(name).backend(), environment.failpoints(), clusterId, metadata);
    }

    /** Removes a store that is closed; missing is fine. Blocking I/O. */
    public void delete(String name) {
        var directory = parent.resolve(name);
        try {
            environment.failpoints().hit(SnapshotFailpoints.BEFORE_DELETE);
            backendFactory.delete(directory, environment);
            environment.failpoints().hit(SnapshotFailpoints.AFTER_DELETE);
            environment.disk().syncDirectory(parent);
        } catch (IOException e) {
            throw failed("delete", directory, e);
        }
    }

    private static UncheckedIOException failed(String what, Path path, IOException e) {
        return new UncheckedIOException("cannot " + what + " " + path, e);
    }
}
