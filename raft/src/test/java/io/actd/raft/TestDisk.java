package io.actd.raft;

import java.util.ArrayList;
import java.util.List;

/** One member's WAL, which survives its crashes: hard state, snapshot metadata and entries. */
final class TestDisk {
    private HardState hardState = HardState.ZERO;
    private SnapshotMetadata snapshot = SnapshotMetadata.NONE;
    private final List<Entry> entries = new ArrayList<>();

    /** Entries covered by the snapshot, until their segments are purged. */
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
        if (persist.hardState() != null) hardState = persist.hardState();
    }

    /** Records a snapshot. A log that lacks the snapshot's last entry is discarded. */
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

    /** Deletes the entries that the snapshot covers. */
    void purge() {
        old.clear();
    }

    Event.LogRead read(Effect.ReadLog request) {
        List<Entry> all = new ArrayList<>(old);
        all.addAll(entries);
        int from = 0;
        while (from < all.size() && all.get(from).index() < request.fromIndex()) from++;
        if (from == 0 || from == all.size()) return new Event.LogRead(request.peer(), EntryId.ZERO, List.of());
        List<Entry> read = new ArrayList<>();
        int bytes = 0;
        for (Entry entry : all.subList(from, all.size())) {
            bytes += entry.sizeBytes();
            if (entry.index() > request.toIndex() || (!read.isEmpty() && bytes > request.maxBytes())) break;
            read.add(entry);
        }
        return new Event.LogRead(request.peer(), all.get(from - 1).id(), read);
    }

    /** A disk with this initial content. */
    static TestDisk holding(HardState hardState, List<Entry> entries) {
        var disk = new TestDisk();
        disk.hardState = hardState;
        disk.entries.addAll(entries);
        return disk;
    }
}
