package io.actd.raft;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks a group's safety properties (Figure 3, and the guarantees that clients rely on). It observes only the members'
 * outputs: effects, messages and disks.
 */
final class SafetyChecker {
    private record AppendedEntry(EntryId previous, Entry entry) {}

    private record Committed(Entry entry, long inTerm) {}

    private record Ballot(long voter, long term) {}

    /** One member's log, reconstructed from its writes. */
    private static final class Log {
        EntryId start = EntryId.ZERO;
        final List<Entry> entries = new ArrayList<>();
        long commitIndex;
        long currentTerm;

        EntryId at(long index) {
            return index == start.index()
                    ? start
                    : entries.get((int) (index - start.index() - 1)).id();
        }

        boolean has(long index) {
            return index >= start.index() && index <= lastIndex();
        }

        long lastIndex() {
            return start.index() + entries.size();
        }
    }

    private final Map<Long, Long> leaderOfTerm = new HashMap<>();
    private final Map<EntryId, AppendedEntry> everAppended = new HashMap<>();
    private final List<Committed> committed = new ArrayList<>();
    private final Map<Ballot, Long> votes = new HashMap<>();
    private final Map<Long, Log> logs = new TreeMap<>();
    private final Map<Long, Long> readFloor = new HashMap<>();
    private final Map<Long, TestDisk> disks = new HashMap<>();
    private final Map<Long, Membership> membershipOfLeader = new HashMap<>(); // by term
    private long highestCommit;

    private static void require(boolean condition, String property, Object... values) {
        if (!condition) throw new RuleViolation(property, List.of(values));
    }

    private Log log(long id) {
        return logs.computeIfAbsent(id, any -> new Log());
    }

    long highestCommit() {
        return highestCommit;
    }

    /** The member was started, for the first time or after a crash. */
    void started(TestNode node) {
        Log log = log(node.id());
        disks.put(node.id(), node.disk());
        log.start = node.disk().snapshot().id();
        log.entries.clear();
        log.entries.addAll(node.disk().entries());
        // §5.1: a member keeps its current term across a crash.
        require(node.raft().currentTerm() == node.disk().hardState().currentTerm(), "term survives", node.id());
        log.currentTerm = node.raft().currentTerm();
        log.commitIndex = node.raft().commitIndex();
        // §5.4.3, Figure 2: lastApplied is never above commitIndex.
        require(node.store().appliedIndex() <= log.commitIndex, "applied was committed", node.id());
    }

    /** Persist before send: when a message is sent, everything it depends on is on the sender's disk. */
    void sent(TestNode from, Message message) {
        HardState onDisk = from.disk().hardState();
        boolean preVoting = (message instanceof Message.RequestVote request && request.preVote())
                || (message instanceof Message.RequestVoteResponse response && response.preVote());
        // Figure 2: term, vote and log are on stable storage before a message depends on them.
        require(preVoting || message.term() <= onDisk.currentTerm(), "term durable before sent", message, onDisk);
        if (message instanceof Message.RequestVoteResponse response && response.granted() && !response.preVote()) {
            Long before = votes.putIfAbsent(new Ballot(response.from(), response.term()), response.to());
            // §5.2: a member votes once in a term.
            require(before == null || before == response.to(), "one vote per term", message);
            // Figure 2, persistent state.
            require(
                    onDisk.currentTerm() > response.term() || onDisk.votedFor() == response.to(),
                    "vote durable before sent",
                    message);
        }
        if (message instanceof Message.RequestVote request && !request.preVote()) {
            Long before = votes.putIfAbsent(new Ballot(request.from(), request.term()), request.from());
            require(before == null || before == request.from(), "one vote per term", message);
        }
        if (message instanceof Message.AppendEntriesResponse response && !response.rejected()) {
            List<Entry> entries = from.disk().entries();
            long durable = from.disk().snapshot().index() + entries.size();
            // Figure 2, persistent state.
            require(response.matchIndex() <= durable, "entries durable before acknowledged", message, durable);
            acknowledged(from, response);
        }
        if (message instanceof Message.AppendEntries append) {
            Long leader = leaderOfTerm.get(append.term());
            // §5.4.1: entries flow only from the leader to its followers.
            require(leader != null && leader == append.from(), "entries come from the leader of their term", message);
        }
    }

    /**
     * §5.3: an entry that a follower acknowledges is the same in the leader's log, as long as both are in that term.
     */
    private void acknowledged(TestNode from, Message.AppendEntriesResponse response) {
        Log leaders = log(leaderOfTerm.getOrDefault(response.term(), from.id()));
        long position = response.matchIndex() - from.disk().snapshot().index();
        boolean both = from.raft().currentTerm() == response.term() && leaders.currentTerm == response.term();
        if (both && position > 0 && leaders.has(response.matchIndex())) {
            EntryId held = from.disk().entries().get((int) position - 1).id();
            require(held.equals(leaders.at(response.matchIndex())), "acknowledged is equal", response, held);
        }
    }

    void effect(TestNode node, Effect effect) {
        switch (effect) {
            case Effect.Persist persist -> persisted(node, persist);
            case Effect.Commit commit -> commit.entries().forEach(entry -> committed(node, entry));
            case Effect.ReadReady ready -> {
                Long floor = readFloor.remove(ready.readId());
                require(floor != null, "a read completes once", ready);
                // Thesis §6.4: a read sees everything that was committed before it began.
                require(floor != null && ready.readIndex() >= floor, "reads are linearizable", ready, node.id());
            }
            case Effect.ReadDropped dropped -> require(readFloor.remove(dropped.readId()) != null, "dropped once");
            default -> {}
        }
    }

    void onReadRequested(long readId) {
        readFloor.put(readId, highestCommit);
    }

    /** The member crashed, so its pending reads get no response. */
    void onReadsLost(List<Long> readIds) {
        readIds.forEach(readFloor::remove);
    }

    private void persisted(TestNode node, Effect.Persist persist) {
        Log log = log(node.id());
        for (Entry entry : persist.entries()) {
            if (entry.index() <= log.lastIndex()) {
                // §5.3, Figure 3: a leader never overwrites or deletes entries in its own log.
                require(node.raft().role() != Effect.RoleName.LEADER, "leader append-only", node.id(), entry.id());
                log.entries
                        .subList((int) (entry.index() - log.start.index() - 1), log.entries.size())
                        .clear();
            }
            require(entry.index() == log.lastIndex() + 1, "log without gap", node.id(), entry.id());
            // Log Matching, by induction: equal ids have equal entries and equal predecessors.
            var appended = new AppendedEntry(log.at(entry.index() - 1), entry);
            AppendedEntry before = everAppended.putIfAbsent(entry.id(), appended);
            if (before != null) {
                // §5.3, Figure 3.
                require(before.entry().equals(entry), "log matching, same entry", appended, before);
                require(before.previous().equals(appended.previous()), "log matching, same past", appended, before);
            }
            log.entries.add(entry);
        }
    }

    private void committed(TestNode node, Entry entry) {
        int position = (int) entry.index() - 1;
        // §5.3, §5.4.3, Figure 2: entries are applied in the order of their indices.
        require(position <= committed.size(), "commits without gap", entry.id());
        if (position == committed.size()) {
            committed.add(new Committed(entry, node.raft().currentTerm()));
        }
        // §5.4.3, Figure 3: no two members apply different entries at one index.
        require(committed.get(position).entry().equals(entry), "state machine safety", node.id(), entry.id());
    }

    void roleChanged(TestNode node, TestNode.Status change) {
        if (change.role() != Effect.RoleName.LEADER) return;
        Long before = leaderOfTerm.putIfAbsent(change.term(), node.id());
        // §5.1, §5.2, Figure 3: a term has at most one leader.
        // This also holds during membership changes (§6) and leadership transfers (thesis §3.10).
        require(before == null || before == node.id(), "election safety", change, node.id());
    }

    /** Leader Completeness: the log of a new leader has every entry committed in an earlier term. */
    private void checkCompleteness(TestNode node) {
        Log log = log(node.id());
        for (int i = (int) log.start.index(); i < committed.size(); i++) {
            Committed old = committed.get(i);
            if (old.inTerm() < node.raft().currentTerm()) {
                // §5.4.1, Figure 3: it has them when it is elected, also after a transfer (thesis §3.10).
                require(
                        i + 1 <= log.lastIndex()
                                && log.at(i + 1).equals(old.entry().id()),
                        "leader completeness",
                        node.id(),
                        old.entry().id());
            }
        }
    }

    /** §5.4.2: a log that ends in a later term can win an election, so it must have the entry that a leader commits. */
    private void checkCannotBeOverwritten(EntryId entry) {
        logs.forEach((id, log) -> {
            if (log.at(log.lastIndex()).term() > entry.term() && log.start.index() <= entry.index()) {
                boolean held = log.has(entry.index()) && log.at(entry.index()).equals(entry);
                require(held, "committed cannot be overwritten", id, entry);
            }
        });
    }

    /** ADR 27: a follower that is the first to commit an entry does so only if its leader could have. */
    private void checkFollowerCommit(Log log, long commit) {
        EntryId entry = log.at(commit);
        require(entry.term() == log.currentTerm, "only the current term is counted", entry);
        require(
                membershipOfLeader.get(entry.term()).hasQuorum(voter -> disks.get(voter).entries().stream()
                        .anyMatch(held -> held.id().equals(entry))),
                "committed is durable on a majority",
                entry);
        for (long index = highestCommit + 1; index <= commit; index++) {
            Entry.Type type = everAppended.get(log.at(index)).entry().type();
            require(type != Entry.Type.CONF_CHANGE, "a leader commits conf changes", index);
        }
    }

    /** Called after each event of a member. */
    void afterEvent(TestNode node, Event event, boolean becameLeader) {
        Log log = log(node.id());
        if (event instanceof Event.SnapshotInstalled installed
                && node.raft().lastEntry().equals(installed.snapshot().id())) {
            log.start = installed.snapshot().id();
            log.entries.clear();
        }
        if (becameLeader) checkCompleteness(node);
        long term = node.raft().currentTerm();
        // §5.1: the current term only grows.
        require(term >= log.currentTerm, "term monotonic", node.id());
        log.currentTerm = term;
        long commit = node.raft().commitIndex();
        // Figure 2: commitIndex never decreases.
        require(commit >= log.commitIndex, "commit monotonic", node.id());
        if (commit > log.commitIndex && !becameLeader && node.raft().role() == Effect.RoleName.LEADER) {
            checkCannotBeOverwritten(log.at(commit));
        }
        if (node.raft().role() == Effect.RoleName.LEADER) {
            membershipOfLeader.put(term, node.raft().membership());
        } else if (commit > Math.max(highestCommit, log.commitIndex)) {
            checkFollowerCommit(log, commit);
        }
        log.commitIndex = commit;
        long position = node.raft().persistedIndex() - node.disk().snapshot().index();
        if (position > 0) {
            List<Entry> onDisk = node.disk().entries();
            EntryId persisted = log.at(node.raft().persistedIndex());
            require(
                    position <= onDisk.size()
                            && onDisk.get((int) position - 1).id().equals(persisted),
                    "persisted is on disk",
                    node.id(),
                    persisted);
        }
        highestCommit = Math.max(highestCommit, commit);
        require(node.raft().lastEntry().index() == log.lastIndex(), "writes tell the whole log", node.id());
    }
}
