package io.actd.persistence.testkit;

import java.util.ArrayList;
import java.util.List;

/**
 * The changes to one simulated file or directory that may still be lost, in order.
 *
 * <p>Processes see a change immediately. It is timestamped with the time that its process sees, and becomes durable
 * when a later sync completes. A process that waits for a sync executes the rest of its step ahead of the simulated
 * time. If it exits before that time, those changes never happened.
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

    /** Waits for the duration of a sync, after which all changes so far are durable. */
    void sync() {
        long begun = time.nanos();
        time.waitForSync();
        syncs.add(new Sync(begun, time.nanos()));
    }

    /** Makes all changes so far durable immediately. */
    void syncAtOnce() {
        syncs.add(new Sync(time.nanos(), time.nanos()));
    }

    /** A sync failed: no later sync will make its changes durable. */
    void forget() {
        long synced = syncs.stream().mapToLong(Sync::startNanos).max().orElse(Long.MIN_VALUE);
        done.removeIf(change -> change.nanos > synced);
    }

    /** Removes and returns the changes that are irrevocably durable. */
    List<C> takeDurable() {
        return takeDurableAt(time.stepNanos());
    }

    /** Removes and returns the changes that are durable at a process exit or power loss. No other sync completes. */
    List<C> takeDurableAtExit() {
        var takeDurable = takeDurableAt(time.nanos());
        syncs.clear();
        return takeDurable;
    }

    /** After {@link #takeDurableAtExit}, drops the changes with a future timestamp. Returns whether there were any. */
    boolean dropFutureChanges() {
        return done.removeIf(change -> change.nanos > time.nanos());
    }

    /** Returns the remaining changes, in order. */
    List<C> changes() {
        return done.stream().map(TimedChange::change).toList();
    }

    void clear() {
        done.clear();
    }

    private List<C> takeDurableAt(long nanos) {
        long upTo = Long.MIN_VALUE;
        for (var sync : syncs) {
            if (sync.endNanos <= nanos) upTo = Math.max(upTo, sync.startNanos);
        }
        if (upTo == Long.MIN_VALUE) return List.of();
        syncs.removeIf(sync -> sync.endNanos <= nanos);
        List<C> taken = new ArrayList<>();
        long begun = upTo;
        done.removeIf(change -> change.nanos <= begun && taken.add(change.change));
        return taken;
    }
}
