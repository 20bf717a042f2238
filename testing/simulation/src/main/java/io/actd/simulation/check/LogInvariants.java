package io.actd.simulation.check;

import io.actd.persistence.wal.WalBatch;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.simulation.scheduler.ObservedJournal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Checks Raft's log invariants against the entries that members write, recover, send and apply. */
final class LogInvariants {
    /**
     * An entry together with the id of its predecessor. By induction, equal fingerprints imply equal logs up to there.
     */
    private record EntryFingerprint(EntryId previous, Entry.Type type, int payloadHash) {}

    /** The log of one member across all its restarts. */
    private final class MemberLog implements ObservedJournal.Listener {
        final long member;
        WrittenLog durable = new WrittenLog();
        WrittenLog written = new WrittenLog();

        /** The batch that is in {@link #written} but not yet in {@link #durable}. */
        @Nullable
        WalBatch inFlight;

        /** The log that the member recovered at startup, until it first uses it. */
        @Nullable
        WrittenLog recovered;

        boolean resumed;

        MemberLog(long member) {
            this.member = member;
        }

        void onStart() {
            if (recovered != null) resume();
            resumed = false;
        }

        @Override
        public void onRecovered(WalBatch batch) {
            if (recovered == null) recovered = new WrittenLog();
            checkMatching(recovered, batch);
        }

        /**
         * Continues from the recovered log, which may contain any part of the batch that was in flight before the
         * restart.
         */
        void resume() {
            resumed = true;
            var from = recovered == null ? new WrittenLog() : recovered;
            var lost = durable.describeLoss(from, inFlight);
            if (!lost.isEmpty()) onViolation.accept("LOG_KEPT " + Long.toHexString(member) + " has lost " + lost);
            written = from;
            durable = from.copy();
            inFlight = null;
            recovered = null;
        }

        @Override
        public void onWrite(WalBatch batch) {
            if (!resumed) resume();
            markDurable();
            checkHardState(batch);
            if (!batch.entries().isEmpty() && batch.entries().getFirst().index() <= written.lastIndex()) replaced++;
            if (written.isRestartedBy(batch)) installed++;
            checkMatching(written, batch);
            inFlight = batch;
        }

        /** The hard state never regresses; otherwise a valid snapshot record could become invalid (D17). */
        private void checkHardState(WalBatch batch) {
            var regression = written.describeRegression(batch.hardState());
            if (!regression.isEmpty()) {
                onViolation.accept("HARD_STATE_MONOTONIC " + Long.toHexString(member) + " " + regression);
            }
        }

        void markDurable() {
            if (inFlight != null) durable.add(inFlight);
            inFlight = null;
        }

        /** The only member applies only durable entries, so that a crash cannot undo a response to a client (D2). */
        void onApplied(EntryId entry) {
            if (!resumed) resume();
            if (logs.size() > 1) {
                if (!written.covers(entry)) appliedAhead++;
            } else if (!written.covers(entry)) {
                onViolation.accept("WRITTEN_BEFORE_APPLIED " + Long.toHexString(member) + " has applied " + entry
                        + " with a " + written);
            } else if (inFlight != null && inFlight.entries().stream().anyMatch(e -> e.id().equals(entry))) {
                markDurable();
            }
        }

        /** A vote that was sent to a peer is durable (§5.2). */
        void onVote(long term, long candidate) {
            if (!resumed) resume();
            if (written.hasVote(term, candidate) && !durable.hasVote(term, candidate)) markDurable();
        }

        /** Acknowledged entries are durable (Figure 2). If one entry of a batch is durable, the whole batch is. */
        void onAcknowledged(AppendEntriesResponse response) {
            if (!resumed) resume();
            if (reachesInFlightBatch(response.matchIndex())) {
                long start = written.start().index();
                var entry = written.at(Math.clamp(response.matchIndex(), start, written.lastIndex()));
                if (entry.term() <= response.term()) markDurable();
            }
            // While the response waited for the disk, a later leader may have replaced the entries with fewer.
            boolean overwritten = written.at(written.lastIndex()).term() > response.term();
            if (response.matchIndex() > written.lastIndex() && !overwritten) {
                onViolation.accept("DURABLE_BEFORE_SENT " + response + " by " + written);
            }
        }

        private boolean reachesInFlightBatch(long index) {
            return inFlight != null
                    && !inFlight.entries().isEmpty()
                    && inFlight.entries().getFirst().index() <= index;
        }
    }

    private final Consumer<String> onViolation;
    private final Map<EntryId, EntryFingerprint> fingerprints = new HashMap<>();
    private final Map<Long, MemberLog> logs = new HashMap<>();
    private final TreeMap<Long, EntryId> committed = new TreeMap<>(); // the last entry applied in each term

    private long replaced;
    private long installed;
    private long appliedAhead;

    LogInvariants(Consumer<String> onViolation) {
        this.onViolation = onViolation;
    }

    private MemberLog log(long member) {
        return logs.computeIfAbsent(member, MemberLog::new);
    }

    ObservedJournal.Listener listener(long member) {
        return log(member);
    }

    /** Forgets the member's log. */
    void onDiskReplaced(long member) {
        logs.put(member, new MemberLog(member));
    }

    void onStart(long member) {
        log(member).onStart();
    }

    /** Records that a member, while in {@code term}, has applied the log up to {@code entry}. */
    void onApplied(long member, long term, EntryId entry) {
        log(member).onApplied(entry);
        committed.merge(term, entry, (one, other) -> one.index() >= other.index() ? one : other);
    }

    /** Records that a member has sent its vote to a peer. */
    void onVote(long member, long term, long candidate) {
        log(member).onVote(term, candidate);
    }

    /** Checks the entries that a leader sends, because they are in its log. */
    void onSent(AppendEntries append) {
        checkMatching(append.previous(), append.entries());
    }

    void addTo(Map<CoverageEvent, Long> coverage) {
        coverage.put(CoverageEvent.ENTRIES_REPLACED, replaced);
        coverage.put(CoverageEvent.SNAPSHOT_INSTALLED, installed);
        coverage.put(CoverageEvent.APPLIED_AHEAD_OF_WAL, appliedAhead);
    }

    void onAcknowledged(AppendEntriesResponse response) {
        if (!response.rejected()) log(response.from()).onAcknowledged(response);
    }

    private void checkMatching(WrittenLog log, WalBatch batch) {
        for (var entry : batch.entries()) {
            if (entry.index() <= log.start().index()) continue;
            var previous = log.at(entry.index() - 1);
            checkMatching(previous, entry);
            if (previous.term() < entry.term()) checkCompleteness(log, entry.id());
            log.add(entry.id());
        }
        log.addMetadata(batch);
    }

    private void checkMatching(EntryId previous, List<Entry> entries) {
        var before = previous;
        for (var entry : entries) {
            checkMatching(before, entry);
            before = entry.id();
        }
    }

    /** Log Matching (§5.3): index and term identify one entry and all entries before it. */
    private void checkMatching(EntryId previous, Entry entry) {
        var fingerprint = new EntryFingerprint(
                previous, entry.type(), Arrays.hashCode(entry.payload().bytes()));
        var before = fingerprints.putIfAbsent(entry.id(), fingerprint);
        if (before != null && !before.equals(fingerprint)) {
            onViolation.accept("LOG_MATCHING two entries " + entry.id() + ": " + before + " and " + fingerprint);
        }
    }

    /**
     * Leader Completeness (§5.4.3): entries committed in an earlier term are in the log of every later leader. By Log
     * Matching, the entries before the first entry of a term are those of the leader of that term.
     */
    private void checkCompleteness(WrittenLog log, EntryId firstOfTerm) {
        for (var known : committed.headMap(firstOfTerm.term()).entrySet()) {
            var last = known.getValue();
            if (last.index() >= firstOfTerm.index() || !log.covers(last)) {
                onViolation.accept("LEADER_COMPLETENESS " + firstOfTerm + " follows in " + log + ", but " + last
                        + " was committed in term " + known.getKey());
            }
        }
    }
}
