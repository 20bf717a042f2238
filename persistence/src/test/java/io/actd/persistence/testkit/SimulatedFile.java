package io.actd.persistence.testkit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A file of a simulated disk, both as processes see it and as it would be after a power loss.
 *
 * <p>The changes since the last sync are kept in order, so that a crash can leave each sector with any content it has
 * had since then, as a page cache does.
 */
final class SimulatedFile implements SimulatedNode {
    private static final int SECTOR_BYTES = 512;

    private sealed interface Change {
        void applyTo(SimulatedPages pages);

        @SuppressWarnings("ArrayRecordComponent") // never compared
        record Write(long position, byte[] bytes) implements Change {
            @Override
            public void applyTo(SimulatedPages pages) {
                pages.put(position, bytes, 0, bytes.length);
                pages.growTo(position + bytes.length);
            }
        }

        record Resize(long size) implements Change {
            @Override
            public void applyTo(SimulatedPages pages) {
                pages.resize(size);
            }
        }
    }

    private final SimulatedDisk.Time time;
    private final UnsyncedChanges<Change> unsynced;
    private final SimulatedPages durable;
    private final BitSet unreadable = new BitSet();
    private SimulatedPages visible;
    private @Nullable Object lockOwner;

    SimulatedFile(SimulatedDisk.Time time) {
        this(time, new SimulatedPages());
    }

    private SimulatedFile(SimulatedDisk.Time time, SimulatedPages content) {
        this.time = time;
        this.unsynced = new UnsyncedChanges<>(time);
        this.durable = content;
        this.visible = content.copy();
    }

    @Override
    public SimulatedFile copy() {
        var copy = new SimulatedFile(time, visible.copy());
        copy.unreadable.or(unreadable);
        return copy;
    }

    long size() {
        return visible.size();
    }

    int read(ByteBuffer into, long position) throws IOException {
        int bad = position < unreadable.length() ? unreadable.nextSetBit((int) position) : -1;
        if (bad >= 0 && bad < position + into.remaining()) throw new IOException("Input/output error");
        return visible.read(into, position);
    }

    byte byteAt(long position) {
        return visible.byteAt(position);
    }

    void write(long position, byte[] bytes) {
        change(new Change.Write(position, bytes));
    }

    void resize(long newSize) {
        change(new Change.Resize(newSize));
    }

    private void change(Change change) {
        unsynced.add(change);
        change.applyTo(visible);
    }

    void sync() {
        unsynced.sync();
        applySynced();
    }

    private void applySynced() {
        unsynced.takeDurable().forEach(change -> change.applyTo(durable));
    }

    /** After a failed sync the page cache marks the pages as clean, so no later sync writes them either. */
    void forgetUnsynced() {
        unsynced.forget();
    }

    void makeUnreadable(long position) {
        unreadable.set(Math.toIntExact(position));
    }

    void zero(long position, int bytes) {
        damage(new Change.Write(position, new byte[(int) Math.min(bytes, size() - position)]));
    }

    void cutOff(long position) {
        damage(new Change.Resize(position));
    }

    private void damage(Change damage) {
        applySynced();
        damage.applyTo(visible);
        damage.applyTo(durable);
    }

    void flipBit(long position, int bit) {
        applySynced();
        byte[] flipped = {(byte) (visible.byteAt(position) ^ 1 << bit)};
        visible.put(position, flipped, 0, 1);
        if (position < durable.size()) durable.put(position, flipped, 0, 1);
    }

    boolean lock(Object owner) {
        if (lockOwner != null && lockOwner != owner) return false;
        lockOwner = owner;
        return true;
    }

    void unlock(Object owner) {
        if (lockOwner == owner) lockOwner = null;
    }

    /** Keeps only changes made by now, durable or not, and frees all locks. */
    void onProcessExit() {
        lockOwner = null;
        unsynced.takeDurableAtExit().forEach(change -> change.applyTo(durable));
        if (unsynced.dropFutureChanges()) visible = withAllChanges();
    }

    private SimulatedPages withAllChanges() {
        var all = durable.copy();
        unsynced.changes().forEach(change -> change.applyTo(all));
        return all;
    }

    /** Keeps what was synced, and none, all or a random part of the rest. Returns whether anything was lost. */
    boolean crash(RandomGenerator random) {
        onProcessExit();
        var all = withAllChanges();
        var changes = unsynced.changes();
        unsynced.clear();
        switch (random.nextInt(4)) {
            case 0 -> changes.forEach(change -> change.applyTo(durable));
            case 1 -> {}
            default -> replayTorn(changes, random);
        }
        visible = durable.copy();
        return !durable.contentEquals(all);
    }

    /** Each sector, and the size, stops at some point in the sequence of changes. The page cache guarantees no more. */
    private void replayTorn(List<Change> changes, RandomGenerator random) {
        int sizeStops = random.nextInt(changes.size() + 1);
        Map<Long, Integer> stops = new HashMap<>();
        for (int i = 0; i < changes.size(); i++) {
            int now = i;
            switch (changes.get(i)) {
                case Change.Write(long position, byte[] bytes) -> {
                    for (long at = position; at < position + bytes.length; at = nextSector(at)) {
                        int length = (int) (Math.min(nextSector(at), position + bytes.length) - at);
                        if (now < stops.computeIfAbsent(at / SECTOR_BYTES, s -> stop(changes.size(), random))) {
                            durable.put(at, bytes, (int) (at - position), length);
                        }
                    }
                    if (now < sizeStops) durable.growTo(position + bytes.length);
                }
                case Change.Resize(long newSize) -> {
                    if (now < sizeStops) durable.resize(newSize);
                    else durable.zeroPastEnd();
                }
            }
        }
        durable.zeroPastEnd();
    }

    private static int stop(int changes, RandomGenerator random) {
        return switch (random.nextInt(4)) {
            case 0 -> 0;
            case 1 -> random.nextInt(changes + 1);
            default -> changes;
        };
    }

    private static long nextSector(long position) {
        return (position / SECTOR_BYTES + 1) * SECTOR_BYTES;
    }
}
