package io.actd.persistence.testkit;

import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A directory of a simulated disk, both as processes see it and as it would be after a power loss. */
final class SimulatedDirectory implements SimulatedNode {
    /** Atomically removes the name {@code removed} and binds {@code added} to {@code node}. */
    private record Rename(
            @Nullable String removed,
            @Nullable String added,
            @Nullable SimulatedNode node) {
        void applyTo(Map<String, SimulatedNode> names) {
            if (removed != null) names.remove(removed);
            if (added != null && node != null) names.put(added, node);
        }
    }

    private final SimulatedDisk.Time time;
    private final UnsyncedChanges<Rename> unsynced;
    private final Map<String, SimulatedNode> durableNames = new TreeMap<>();
    private final Map<String, SimulatedNode> names = new TreeMap<>();

    SimulatedDirectory(SimulatedDisk.Time time) {
        this.time = time;
        this.unsynced = new UnsyncedChanges<>(time);
    }

    @Override
    public SimulatedDirectory copy() {
        var copy = new SimulatedDirectory(time);
        names.forEach((name, node) -> copy.names.put(name, node.copy()));
        copy.durableNames.putAll(copy.names);
        return copy;
    }

    /** The entries that processes see. Must not be modified. */
    Map<String, SimulatedNode> names() {
        return names;
    }

    void change(@Nullable String removed, @Nullable String added, @Nullable SimulatedNode node) {
        var change = new Rename(removed, added, node);
        change.applyTo(names);
        unsynced.add(change);
    }

    void sync() {
        unsynced.sync();
        unsynced.takeDurable().forEach(change -> change.applyTo(durableNames));
    }

    void syncAtOnce() {
        unsynced.syncAtOnce();
        unsynced.takeDurable().forEach(change -> change.applyTo(durableNames));
    }

    /** Keeps only changes made by now, and frees all locks. */
    void onProcessExit() {
        dropFutureChanges();
        for (var node : names.values()) {
            switch (node) {
                case SimulatedDirectory directory -> directory.onProcessExit();
                case SimulatedFile file -> file.onProcessExit();
            }
        }
    }

    private void dropFutureChanges() {
        unsynced.takeDurableAtExit().forEach(change -> change.applyTo(durableNames));
        if (!unsynced.dropFutureChanges()) return;
        names.clear();
        names.putAll(durableNames);
        unsynced.changes().forEach(change -> change.applyTo(names));
    }

    /** Returns how many files and directories, this one included, have lost something. */
    int crash(RandomGenerator random) {
        dropFutureChanges();
        var before = Map.copyOf(names);
        var changes = unsynced.changes();
        unsynced.clear();
        changes.subList(0, random.nextInt(changes.size() + 1)).forEach(change -> change.applyTo(durableNames));
        names.clear();
        names.putAll(durableNames);
        int lost = names.equals(before) ? 0 : 1;
        for (var node : names.values()) {
            switch (node) {
                case SimulatedDirectory directory -> lost += directory.crash(random);
                case SimulatedFile file -> {
                    if (file.crash(random)) lost++;
                }
            }
        }
        return lost;
    }

    void collectFiles(Path self, Map<Path, SimulatedFile> into) {
        names.forEach((name, node) -> {
            switch (node) {
                case SimulatedDirectory directory -> directory.collectFiles(self.resolve(name), into);
                case SimulatedFile file -> into.put(self.resolve(name), file);
            }
        });
    }

    long bytes() {
        long sum = 0;
        for (var node : names.values()) {
            sum += switch (node) {
                case SimulatedDirectory directory -> directory.bytes();
                case SimulatedFile file -> file.size();
            };
        }
        return sum;
    }
}
