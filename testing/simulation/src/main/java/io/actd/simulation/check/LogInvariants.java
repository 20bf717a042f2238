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

/** Checks Raft's promises about logs, by the entries that members write, recover, send and apply. */
final class LogInvariants {
    /** An entry with the id of the entry before it. So an equal entry means, by induction, an equal log up to there. */
    private record Placed(EntryId previous, Entry.Type type, int content) {}

    /** The log of one member over all its restarts. */
    private final class Log implements ObservedJournal.Reader {
        final long member;
        WrittenLog durable = new WrittenLog();
        WrittenLog written = new WrittenLog();

        /** The batch that {@link #written} has and {@link #durable} does not. */
        @Nullable
        WalBatch underWay;

        /** The log that the member recovered at its start, until it first uses it. */
        @Nullable
        WrittenLog found;

        boolean goesOn;

        Log(long member) {
            this.member = member;
        }

        void starts() {
            if (found != null) goOn();
            goesOn = false;
        }

        @Override
        public void recovers(WalBatch batch) {
            if (found == null) found = new WrittenLog();
            place(found, batch);
        }

        /** Continues from the recovered log. It may have any part of the batch that was being written before the restart. */
        void goOn() {
            goesOn = true;
            var from = found == null ? new WrittenLog() : found;
            var lost = durable.lostIn(from, underWay);
            if (!lost.isEmpty()) violated.accept("LOG_KEPT " + Long.toHexString(member) + " has lost " + lost);
            written = from;
            durable = from.copy();
            underWay = null;
            found = null;
        }

        @Override
        public void writes(WalBatch batch) {
            if (!goesOn) goOn();
            isDurable();
            checkHardState(batch);
            if (!batch.entries().isEmpty() && batch.entries().getFirst().index() <= written.lastIndex()) replaced++;
            if (written.isRestartedBy(batch)) installed++;
            place(written, batch);
            underWay = batch;
        }

        /** The hard state never goes back; otherwise a snapshot mark that was valid could become invalid (D17). */
        private void checkHardState(WalBatch batch) {
            var going = written.goingBackTo(batch.hardState());
            if (!going.isEmpty()) violated.accept("HARD_STATE_MONOTONIC " + Long.toHexString(member) + " " + going);
        }

        void isDurable() {
            if (underWay != null) durable.add(underWay);
            underWay = null;
        }

        /** A member applies only entries in its own log, so that a crash can not undo an answer to a client (D2). */
        void applied(EntryId entry) {
            if (!goesOn) goOn();
            if (!written.covers(entry))
                violated.accept("WRITTEN_BEFORE_APPLIED " + Long.toHexString(member) + " has applied " + entry
                        + " with a " + written);
            else if (underWay != null && underWay.entries().stream().anyMatch(e -> e.id().equals(entry))) isDurable();
        }

        /** A vote that was sent to others is on the voter's disk (§5.2). */
        void voted(long term, long candidate) {
            if (!goesOn) goOn();
            if (written.hasVote(term, candidate) && !durable.hasVote(term, candidate)) isDurable();
        }

        /** Acknowledged entries are on the member's disk (Figure 2). If one entry of a batch is durable, the whole batch is. */
        void acknowledged(AppendEntriesResponse reply) {
            if (!goesOn) goOn();
            if (reachesWhatIsUnderWay(reply.matchIndex())) {
                long start = written.start().index();
                var held = written.at(Math.clamp(reply.matchIndex(), start, written.lastIndex()));
                if (held.term() <= reply.term()) isDurable();
            }
            if (reply.matchIndex() > written.lastIndex())
                violated.accept("DURABLE_BEFORE_SENT " + reply + " by " + written);
        }

        private boolean reachesWhatIsUnderWay(long index) {
            return underWay != null
                    && !underWay.entries().isEmpty()
                    && underWay.entries().getFirst().index() <= index;
        }
    }

    private final Consumer<String> violated;
    private final Map<EntryId, Placed> placed = new HashMap<>();
    private final Map<Long, Log> logs = new HashMap<>();
    private final TreeMap<Long, EntryId> committed = new TreeMap<>(); // the last, by the term in which it was applied

    private long replaced;
    private long installed;

    LogInvariants(Consumer<String> violated) {
        this.violated = violated;
    }

    private Log log(long member) {
        return logs.computeIfAbsent(member, Log::new);
    }

    ObservedJournal.Reader reader(long member) {
        return log(member);
    }

    /** The member has a new disk. */
    void forgets(long member) {
        logs.remove(member);
    }

    /** A member starts again. */
    void starts(long member) {
        log(member).starts();
    }

    /** A member in this term has applied the log up to this entry. */
    void applied(long member, long term, EntryId entry) {
        log(member).applied(entry);
        committed.merge(term, entry, (one, other) -> one.index() >= other.index() ? one : other);
    }

    /** A member has sent its vote to others. */
    void voted(long member, long term, long candidate) {
        log(member).voted(term, candidate);
    }

    /** Entries that a leader sends are in its log. */
    void sent(AppendEntries append) {
        place(append.previous(), append.entries());
    }

    void addTo(Map<CoverageEvent, Long> moments) {
        moments.put(CoverageEvent.ENTRIES_REPLACED, replaced);
        moments.put(CoverageEvent.STORE_INSTALLED, installed);
    }

    void acknowledged(AppendEntriesResponse reply) {
        if (!reply.rejected()) log(reply.from()).acknowledged(reply);
    }

    private void place(WrittenLog log, WalBatch batch) {
        for (var entry : batch.entries()) {
            if (entry.index() <= log.start().index()) continue;
            var previous = log.at(entry.index() - 1);
            place(previous, entry);
            if (previous.term() < entry.term()) checkCompleteness(log, entry.id());
            log.add(entry.id());
        }
        log.addRest(batch);
    }

    private void place(EntryId previous, List<Entry> entries) {
        var before = previous;
        for (var entry : entries) {
            place(before, entry);
            before = entry.id();
        }
    }

    /** Log Matching (§5.3): index and term identify one entry and all entries before it. */
    private void place(EntryId previous, Entry entry) {
        var its = new Placed(
                previous, entry.type(), Arrays.hashCode(entry.payload().bytes()));
        var before = placed.putIfAbsent(entry.id(), its);
        if (before != null && !before.equals(its))
            violated.accept("LOG_MATCHING two entries " + entry.id() + ": " + before + " and " + its);
    }

    /**
     * Leader Completeness (§5.4.3): entries committed in an earlier term are in the log of every later leader. By Log Matching,
     * the entries before the first entry of a term are those of the leader of that term.
     */
    private void checkCompleteness(WrittenLog log, EntryId firstOfTerm) {
        for (var known : committed.headMap(firstOfTerm.term()).entrySet()) {
            var last = known.getValue();
            if (last.index() >= firstOfTerm.index() || !log.covers(last))
                violated.accept("LEADER_COMPLETENESS " + firstOfTerm + " follows in " + log + ", but " + last
                        + " was committed in term " + known.getKey());
        }
    }
}
