package io.actd.requests.scheduler;

import io.actd.actors.api.LogMemory;
import io.actd.actors.api.ReadApi;
import io.actd.persistence.environment.Clock;
import io.actd.statemachine.operation.Operation;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Admits the commands of clients to the Raft log. Small, large and long commands each have their own share of it. The
 * member's own commands, such as the expiry of a lease, need no admission. Thread-safe.
 */
public final class LogAdmission {
    private static final long LARGE_COST = 64 << 10;
    private static final long MAX_LARGE_BYTES = 2 << 20;

    private final ReadApi member;
    private final Clock clock;
    private final LogWindow window;
    private final FairSemaphore small;
    private final FairSemaphore large;
    /** Commands that take long to apply, one at a time. */
    private final FairSemaphore bulk;

    LogAdmission(ReadApi member, Executor executor, Clock clock) {
        this.member = member;
        this.clock = clock;
        // The leader accepts this much from all members together.
        var memory = member.memory().of(LogMemory.PROPOSALS);
        this.window = new LogWindow(memory.limitBytes() / 8, clock);
        this.small = new FairSemaphore(window::hasRoom, executor, clock);
        this.large =
                new FairSemaphore(used -> used <= Math.min(MAX_LARGE_BYTES, memory.limitBytes() / 16), executor, clock);
        this.bulk = new FairSemaphore(used -> used == 0, executor, clock);
    }

    /**
     * Returns a permit when it is the command's turn, which is at once if the log has room. The caller must release it.
     * The future fails with {@link OverloadException} if the turn does not come in time.
     *
     * @param bytes the size of the command
     * @param isLong whether applying it takes more time than its size suggests
     */
    public CompletableFuture<Permit> admit(Requester requester, long bytes, boolean isLong) {
        long cost = LogWindow.COMMAND_COST + bytes;
        var share = isLong ? bulk : cost > LARGE_COST ? large : small;
        if (share.tryAcquire(cost)) return CompletableFuture.completedFuture(new Permit(requester, share, cost));
        return share.acquire(requester, requester.flow(), cost, cost, true)
                .thenApply(turn -> new Permit(requester, share, cost));
    }

    /**
     * Returns the error with which {@link #admit} would reject a small command now, or null. It needs only the head of
     * the request.
     */
    public @Nullable OverloadException overload(Flow flow, long remainingNanos) {
        return small.overload(flow, remainingNanos);
    }

    int waiting(Operation.Priority priority) {
        return small.waiting(priority) + large.waiting(priority) + bulk.waiting(priority);
    }

    /** The place of one command in the log. */
    public final class Permit {
        private final Requester requester;
        private final FairSemaphore share;
        private final long cost;
        private final long startNanos = clock.nanoTime();
        private final long startIndex = member.state().appliedIndex();
        /** The steps of a command follow each other, so it needs no lock. */
        private boolean released;

        private Permit(Requester requester, FairSemaphore share, long cost) {
            this.requester = requester;
            this.share = share;
            this.cost = cost;
        }

        /** Returns whether the command takes long to apply. */
        public boolean isLong() {
            return share == bulk;
        }

        /**
         * Lets the next command in. Returns how long the permit was held, in nanoseconds; 0 if it was released before.
         *
         * @param applied whether the command has certainly gone through the log, so that its latency counts
         * @param applyNanos how long it has occupied the applier, which excludes its time in queues, replication and
         *     elections
         */
        public long release(boolean applied, long applyNanos) {
            if (released) return 0;
            released = true;
            long now = clock.nanoTime();
            long heldNanos = now - startNanos;
            long entries = member.state().appliedIndex() - startIndex;
            if (share == small && applied) {
                window.onApplied(
                        cost,
                        startNanos,
                        now,
                        entries
                                / Math.max(
                                        1, member.state().membership().voters().size()));
            }
            if (share == bulk) bulk.charge(requester::flow, heldNanos);
            // While others write too, they get the applier for as long as this command had it.
            if (share == bulk
                    && applyNanos > 0
                    && Math.max(entries, member.status().commitIndex() - startIndex) > 1) {
                clock.schedule(Duration.ofNanos(applyNanos), () -> bulk.release(cost));
            } else {
                share.release(cost);
            }
            return heldNanos;
        }
    }
}
