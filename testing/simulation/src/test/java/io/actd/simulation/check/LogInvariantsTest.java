package io.actd.simulation.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.wal.WalBatch;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Calls the checker directly with the batches and messages of members 1 and 2. */
class LogInvariantsTest {
    private final List<String> violations = new ArrayList<>();
    private final LogInvariants invariants =
            new LogInvariants(what -> violations.add(what.substring(0, what.indexOf(' ')))); // only the rule

    private static Entry entry(long term, long index, String content) {
        var payload = Payload.of(content.getBytes(StandardCharsets.UTF_8));
        return new Entry(term, index, Entry.Type.NORMAL, payload);
    }

    /** Entries of one term, each with its index as content. */
    private static WalBatch entries(long term, long from, long to) {
        var entries = LongStream.rangeClosed(from, to)
                .mapToObj(index -> entry(term, index, "e" + index))
                .toList();
        return new WalBatch(entries, null, null, true);
    }

    private static WalBatch state(long term, long votedFor, long commitIndex) {
        return new WalBatch(List.of(), new HardState(term, votedFor, commitIndex), null, true);
    }

    private static WalBatch installed(long term, long index) {
        var snapshot = new SnapshotMetadata(index, term, Membership.EMPTY);
        return new WalBatch(List.of(), new HardState(term, 0, index), snapshot, true);
    }

    private void start(long member, WalBatch... recovered) {
        invariants.onStart(member);
        for (var batch : recovered) invariants.listener(member).onRecovered(batch);
    }

    private void write(long member, WalBatch... batches) {
        for (var batch : batches) invariants.listener(member).onWrite(batch);
    }

    private void acknowledge(long member, long term, long matchIndex) {
        invariants.onAcknowledged(new AppendEntriesResponse(member, 9, term, matchIndex, false, EntryId.ZERO));
    }

    // ---- writes

    @Test
    void hardStateRegresses_isReported() {
        long member = 20;
        for (var next : List.of(state(2, 1, 4), state(3, 0, 4), state(3, 1, 3), state(4, 1, 3))) {
            violations.clear();
            member++;
            start(member);
            write(member, entries(1, 1, 4), state(3, 1, 4), next);
            assertEquals(List.of("HARD_STATE_MONOTONIC"), violations, next.toString());
        }
    }

    @Test
    void commitIndexRegressesAfterSnapshot_isReported() {
        start(1);
        write(1, entries(1, 1, 4), installed(2, 9), state(3, 0, 4));
        assertEquals(List.of("HARD_STATE_MONOTONIC"), violations);
    }

    // ---- restarts

    @Test
    void restartWithCompleteLog_isAccepted() {
        start(1);
        write(1, entries(1, 1, 5), state(2, 2, 4));
        start(1, state(2, 2, 4), entries(1, 1, 5));
        write(1, entries(2, 6, 6));
        assertEquals(List.of(), violations);
    }

    @Test
    void inFlightBatch_mayBeLostOrTorn() {
        for (var recovered : List.of(entries(1, 1, 5), entries(1, 1, 7), entries(1, 1, 9))) {
            long member = recovered.entries().size();
            start(member);
            write(member, entries(1, 1, 5), entries(1, 6, 9));
            start(member, recovered);
            write(member, state(2, 2, 4));
            assertEquals(List.of(), violations);
        }
    }

    @Test
    void entryBeforeInFlightBatchLost_isReported() {
        start(1);
        write(1, entries(1, 1, 5), entries(1, 6, 9));
        start(1, entries(1, 1, 4));
        write(1, state(2, 2, 4));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    @Test
    void wholeLogLost_isReported() {
        start(1);
        write(1, entries(1, 1, 5), entries(1, 6, 9));
        start(1);
        write(1, state(2, 2, 0));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    @Test
    void replacedEntryReappears_isReported() {
        start(1);
        write(1, entries(1, 1, 5), entries(2, 4, 4), state(2, 1, 3));
        start(1, state(2, 1, 3), entries(1, 1, 5));
        write(1, state(3, 1, 3));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    @Test
    void hardStateLost_isReported() {
        long member = 10;
        for (var recovered : List.of(state(2, 2, 4), state(3, 2, 4), state(3, 0, 4), state(3, 1, 3))) {
            violations.clear();
            member++;
            start(member);
            write(member, state(3, 1, 4), entries(3, 1, 1));
            start(member, recovered);
            write(member, state(4, 1, 4));
            assertEquals(List.of("LOG_KEPT"), violations, recovered.toString());
        }
    }

    @Test
    void acknowledgedEntryLost_isReported() {
        start(1);
        write(1, entries(1, 1, 5));
        acknowledge(1, 1, 5);
        start(1, entries(1, 1, 4));
        write(1, state(2, 2, 4));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    /** A whole batch is synced together. */
    @Test
    void batchOfAcknowledgedEntryLost_isReported() {
        start(1);
        write(1, entries(1, 1, 5), entries(1, 6, 9));
        acknowledge(1, 1, 6);
        start(1, entries(1, 1, 5));
        write(1, state(2, 2, 4));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    @Test
    void acknowledgementOfEarlierTerm_doesNotMakeReplacementDurable() {
        start(1);
        write(1, entries(1, 1, 6), entries(2, 6, 9));
        acknowledge(1, 1, 6);
        start(1, entries(1, 1, 6));
        write(1, state(2, 2, 4));
        assertEquals(List.of(), violations);
    }

    @Test
    void sentVoteLost_isReported() {
        start(1);
        write(1, state(2, 0, 4), state(2, 3, 4));
        invariants.onVote(1, 2, 3);
        start(1, state(2, 0, 4));
        write(1, state(3, 1, 4));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    @Test
    void alreadyDurableVote_doesNotMakeInFlightBatchDurable() {
        start(1);
        write(1, state(2, 3, 4), state(2, 3, 5));
        invariants.onVote(1, 2, 3);
        start(1, state(2, 3, 4));
        write(1, state(3, 1, 4));
        assertEquals(List.of(), violations);
    }

    @Test
    void installedSnapshotLost_isReported() {
        start(1);
        write(1, entries(1, 1, 3), installed(2, 20), entries(2, 21, 22));
        start(1, installed(2, 20), entries(2, 21, 22));
        write(1, state(2, 1, 21));
        assertEquals(List.of(), violations);
        start(1, state(2, 1, 21), entries(1, 1, 3));
        write(1, state(2, 1, 22));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    @Test
    void inFlightSnapshotRecord_mayBeLostOrKept() {
        for (var recovered : List.of(entries(1, 1, 3), installed(2, 20))) {
            long member = recovered.entries().size();
            start(member);
            write(member, entries(1, 1, 3), installed(2, 20));
            start(member, recovered);
            write(member, state(2, 2, 20));
            assertEquals(List.of(), violations);
        }
    }

    @Test
    void unwrittenEntryAcknowledged_isReported() {
        start(1);
        write(1, entries(1, 1, 5));
        acknowledge(1, 1, 6);
        assertEquals(List.of("DURABLE_BEFORE_SENT"), violations);
    }

    @Test
    void overwrittenEntryAcknowledged_isAcceptedOnlyInTheEarlierTerm() {
        start(1);
        write(1, entries(1, 1, 5), entries(2, 3, 3));
        acknowledge(1, 1, 5);
        assertEquals(List.of(), violations);
        acknowledge(1, 2, 5);
        assertEquals(List.of("DURABLE_BEFORE_SENT"), violations);
    }

    @Test
    void unwrittenEntryApplied_isReported() {
        start(1);
        write(1, entries(1, 1, 5));
        invariants.onApplied(1, 1, new EntryId(1, 5));
        assertEquals(List.of(), violations);
        invariants.onApplied(1, 1, new EntryId(1, 6));
        assertEquals(List.of("WRITTEN_BEFORE_APPLIED"), violations);
    }

    /** D2: no entry is applied and acknowledged before its batch is synced. */
    @Test
    void appliedEntryLost_isReported() {
        start(1);
        write(1, entries(1, 1, 5), entries(1, 6, 9));
        invariants.onApplied(1, 1, new EntryId(1, 9));
        start(1, entries(1, 1, 5));
        write(1, state(2, 2, 4));
        assertEquals(List.of("LOG_KEPT"), violations);
    }

    @Test
    void acknowledgement_doesNotMakeInFlightHardStateDurable() {
        start(1);
        write(1, entries(1, 1, 5), state(1, 0, 3), state(1, 0, 4));
        acknowledge(1, 1, 5);
        start(1, entries(1, 1, 5), state(1, 0, 3));
        write(1, state(2, 2, 3));
        assertEquals(List.of(), violations);
    }

    // ---- invariants across members

    @Test
    void twoEntriesWithSameId_violateLogMatching() {
        write(1, entries(1, 1, 3));
        write(2, entries(1, 1, 2));
        assertEquals(List.of(), violations);
        write(2, new WalBatch(List.of(entry(1, 3, "other")), null, null, true));
        assertEquals(List.of("LOG_MATCHING"), violations);
    }

    @Test
    void entryWithTwoPredecessors_violatesLogMatching() {
        write(1, entries(1, 1, 3), entries(3, 4, 4));
        invariants.onSent(
                new AppendEntries(9, 2, 3, new EntryId(1, 3), entries(3, 4, 4).entries(), 0));
        assertEquals(List.of(), violations);
        invariants.onSent(
                new AppendEntries(9, 2, 3, new EntryId(2, 3), entries(3, 4, 4).entries(), 0));
        assertEquals(List.of("LOG_MATCHING"), violations);
    }

    @Test
    void leaderWithAllCommittedEntries_isAccepted() {
        write(1, entries(1, 1, 3));
        invariants.onApplied(1, 1, new EntryId(1, 3));
        write(1, entries(2, 4, 4));
        invariants.onApplied(1, 2, new EntryId(2, 4));
        write(2, entries(1, 1, 3), entries(2, 4, 4));
        assertEquals(List.of(), violations);
    }

    @Test
    void leaderMissingCommittedEntry_violatesLeaderCompleteness() {
        write(1, entries(1, 1, 3));
        write(2, entries(1, 1, 2));
        invariants.onApplied(1, 1, new EntryId(1, 3));
        write(2, entries(2, 3, 3));
        assertEquals(List.of("LEADER_COMPLETENESS"), violations);
        invariants.onApplied(1, 2, new EntryId(1, 3));
        write(2, entries(3, 4, 4));
        assertEquals(List.of("LEADER_COMPLETENESS", "LEADER_COMPLETENESS", "LEADER_COMPLETENESS"), violations);
    }

    @Test
    void leaderWithSnapshotInsteadOfEntries_isAccepted() {
        write(1, installed(1, 20));
        invariants.onApplied(1, 1, new EntryId(1, 20));
        write(1, entries(2, 21, 21));
        assertEquals(List.of(), violations);
    }
}
