package io.actd.persistence.testkit;

import java.util.ArrayList;
import java.util.List;

/**
 * The changes of one simulated file, or of the names in one directory, that may still be lost, in order.
 *
 * <p>Programs see a change at once. It counts as done at the time its program sees then, and as durable when a sync that began
 * later is over: a program that waits for a sync has done the rest of its step although the time for that has not come yet. If
 * the end comes first, the rest was not done.
 */
final class UnsyncedChanges<C> {
    private record TimedChange<C>(long nanos, C change) {}

    private record Sync(long startNanos, long endNanos) {}

    private final SimulatedDisk.Time time;
    private final List<TimedChange<C>> done = new ArrayList<>();
    private final List<Sync> syncs = new ArrayList<>();

    UnsyncedChanges(SimulatedDisk.Time time) {
        this.time = time;
    }

    void add(C change) {
        done.add(new TimedChange<>(time.nanos(), change));
    }

    /** Waits as long as a sync takes; then all so far is durable. */
    void sync() {
        long begun = time.nanos();
        time.waitForSync();
        syncs.add(new Sync(begun, time.nanos()));
    }

    /** All so far is durable now. */
    void syncAtOnce() {
        syncs.add(new Sync(time.nanos(), time.nanos()));
    }

    /** A sync failed: no later sync will make its changes durable. */
    void forget() {
        long synced = syncs.stream().mapToLong(Sync::startNanos).max().orElse(Long.MIN_VALUE);
        done.removeIf(change -> change.nanos > synced);
    }

    /** Hands out what has become durable, and nothing can change that any more. */
    List<C> takeDurable() {
        return takeDurableAt(time.stepNanos());
    }

    /** Hands out what is durable at the end of the process or the power; no other sync will be over. */
    List<C> takeDurableAtExit() {
        var takeDurable = takeDurableAt(time.nanos());
        syncs.clear();
        return takeDurable;
    }

    /** After {@link #takeDurableAtExit}: drops what is not done yet. False if there is nothing such. */
    boolean dropFutureChanges() {
        return done.removeIf(change -> change.nanos > time.nanos());
    }

    /** The content that is left, in order. */
    List<C> changes() {
        return done.stream().map(TimedChange::change).toList();
    }

    void clear() {
        done.clear();
    }

    private List<C> takeDurableAt(long nanos) {
        long upTo = Long.MIN_VALUE;
        for (var sync : syncs) if (sync.endNanos <= nanos) upTo = Math.max(upTo, sync.startNanos);
        if (upTo == Long.MIN_VALUE) return List.of();
        syncs.removeIf(sync -> sync.endNanos <= nanos);
        List<C> taken = new ArrayList<>();
        long begun = upTo;
        done.removeIf(change -> change.nanos <= begun && taken.add(change.change));
        return taken;
    }
}
