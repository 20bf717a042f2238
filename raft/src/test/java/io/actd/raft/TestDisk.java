package io.actd.raft;

import java.util.ArrayList;
import java.util.List;

/** The disk of one member, which survives its crashes: hard state, mark and log of a write-ahead log. */
final class TestDisk {
    private HardState hardState = HardState.ZERO;
    private SnapshotMetadata snapshot = SnapshotMetadata.NONE;
    private final List<Entry> entries = new ArrayList<>();

    /** Entries up to the mark, until the files with them are deleted. */
    private final List<Entry> old = new ArrayList<>();

    HardState hardState() {
        return hardState;
    }

    SnapshotMetadata snapshot() {
        return snapshot;
    }

    List<Entry> entries() {
        return List.copyOf(entries);
    }

    void write(Effect.Persist persist) {
        List<Entry> afterSnapshot = persist.entries().stream()
                .filter(entry -> entry.index() > snapshot.index())
                .toList();
        if (!afterSnapshot.isEmpty()) {
            long from = afterSnapshot.get(0).index();
            entries.removeIf(entry -> entry.index() >= from);
            entries.addAll(afterSnapshot);
        }
        if (persist.hardState() != null) {
            hardState = persist.hardState();
        }
    }

    /** The store is durable up to the mark. A log without the entry of the mark is discarded. */
    void snapshot(SnapshotMetadata newSnapshot) {
        boolean held = entries.stream().anyMatch(entry -> entry.id().equals(newSnapshot.id()));
        if (held) {
            entries.stream()
                    .filter(entry -> entry.index() <= newSnapshot.index())
                    .forEach(old::add);
            entries.removeIf(entry -> entry.index() <= newSnapshot.index());
        } else {
            entries.clear();
            old.clear();
        }
        snapshot = newSnapshot;
    }

    /** Deletes the files with entries up to the mark. */
    void purge() {
        old.clear();
    }

    Event.LogRead read(Effect.ReadLog request) {
        List<Entry> all = new ArrayList<>(old);
        all.addAll(entries);
        int from = 0;
        while (from < all.size() && all.get(from).index() < request.fromIndex()) {
            from++;
        }
        if (from == 0 || from == all.size()) {
            return new Event.LogRead(request.peer(), EntryId.ZERO, List.of());
        }
        List<Entry> read = new ArrayList<>();
        int bytes = 0;
        for (Entry entry : all.subList(from, all.size())) {
            bytes += entry.sizeBytes();
            if (entry.index() > request.toIndex() || (!read.isEmpty() && bytes > request.maxBytes())) {
                break;
            }
            read.add(entry);
        }
        return new Event.LogRead(request.peer(), all.get(from - 1).id(), read);
    }

    /** A disk with this content, for tests that start in the middle. */
    static TestDisk holding(HardState hardState, List<Entry> entries) {
        var disk = new TestDisk();
        disk.hardState = hardState;
        disk.entries.addAll(entries);
        return disk;
    }
}
