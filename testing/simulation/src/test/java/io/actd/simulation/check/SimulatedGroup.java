package io.actd.simulation.check;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.peer.PeerMessage;
import io.actd.persistence.wal.WalBatch;
import io.actd.raft.Effect.RoleName;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.HardState;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A simple model of three correct Raft members, with elections, appends, commits and restarts one at a time. It reports
 * each step to {@link RaftInvariants}, as real members do. With a {@link Flaw}, one member violates an invariant once.
 */
final class SimulatedGroup {
    /** A mistake of a member, with the invariant that it violates. */
    enum Flaw {
        LEADS_A_TERM_OF_ANOTHER("ELECTION_SAFETY"),
        SENDS_AS_LEADER_IN_A_TERM_OF_ANOTHER("ELECTION_SAFETY"),
        VOTES_TWICE("ONE_VOTE_PER_TERM"),
        GOES_BACK_TO_AN_OLD_TERM("TERM_MONOTONIC"),
        REPORTS_OLDER_TERM("STATUS_MONOTONIC"),
        REPORTS_LOWER_COMMIT_INDEX("COMMIT_MONOTONIC"),
        SERVES_AN_OLDER_STATE("APPLIED_MONOTONIC"),
        WRITES_WRONG_PAYLOAD("LOG_MATCHING"),
        SENDS_WRONG_PREVIOUS_ENTRY("LOG_MATCHING"),
        LOSES_AN_ENTRY("LOG_KEPT"),
        LOSES_AN_ACKNOWLEDGED_ENTRY("LOG_KEPT"),
        LOSES_ITS_LOG("LOG_KEPT"),
        LOSES_ITS_TERM("LOG_KEPT"),
        LOSES_ITS_VOTE("LOG_KEPT"),
        ACKNOWLEDGES_UNWRITTEN_ENTRY("DURABLE_BEFORE_SENT"),
        LEADS_WITHOUT_COMMITTED_ENTRY("LEADER_COMPLETENESS");

        private final String rule;

        Flaw(String rule) {
            this.rule = rule;
        }

        String rule() {
            return rule;
        }
    }

    private static final class Member {
        final long id;
        final List<Entry> log = new ArrayList<>();
        long term;
        long votedFor;
        long commitIndex;
        long servedIndex; // over all restarts
        boolean serves;

        Member(long id) {
            this.id = id;
        }

        EntryId at(long index) {
            return index == 0 ? EntryId.ZERO : log.get((int) index - 1).id();
        }

        EntryId last() {
            return at(log.size());
        }

        HardState hardState() {
            return new HardState(term, votedFor, 0);
        }
    }

    private static final int STEPS = 120;

    private final SplittableRandom random;
    private final RaftInvariants invariants;
    private final @Nullable Flaw flaw;
    private final int flawFrom;
    private final List<String> rules = new ArrayList<>();
    private final List<Member> members = List.of(new Member(1), new Member(2), new Member(3));
    private int step;
    private boolean flawed;
    private int contents;
    private @Nullable Member leader;

    private SimulatedGroup(long seed, @Nullable Flaw flaw) {
        this.random = new SplittableRandom(seed);
        this.flaw = flaw;
        this.flawFrom = random.nextInt(STEPS / 2);
        this.invariants =
                new RaftInvariants(List.of(), leader -> {}, what -> rules.add(what.substring(0, what.indexOf(' '))));
    }

    /**
     * The result of the checker.
     *
     * @param flawed whether the flaw occurred
     * @param rules the invariants that the checker reports as broken
     */
    record Result(boolean flawed, List<String> rules) {}

    static Result correct(long seed) {
        return new SimulatedGroup(seed, null).run();
    }

    static Result flawed(long seed, Flaw flaw) {
        return new SimulatedGroup(seed, flaw).run();
    }

    private Result run() {
        members.forEach(member -> invariants.onStart(member.id));
        for (step = 0; step < STEPS && !flawed; step++) {
            var member = members.get(random.nextInt(members.size()));
            switch (random.nextInt(8)) {
                case 0 -> elect(member);
                case 1 -> restart(member);
                case 2, 3 -> propose();
                default -> replicate(member);
            }
        }
        return new Result(flawed, List.copyOf(rules));
    }

    /** True once: if this is the chosen flaw, and enough steps have passed. */
    private boolean injectOnce(Flaw which) {
        if (flaw != which || flawed || step < flawFrom) return false;
        flawed = true;
        return true;
    }

    // ---- elections

    private void elect(Member candidate) {
        boolean upToDate = members.stream()
                        .filter(m -> candidate.last().compareTo(m.last()) >= 0)
                        .count()
                >= 2;
        boolean behind = committed() > candidate.log.size();
        if (!upToDate && !(behind && injectOnce(Flaw.LEADS_WITHOUT_COMMITTED_ENTRY))) return;
        long term = members.stream().mapToLong(member -> member.term).max().orElseThrow() + 1;
        vote(candidate, term, candidate.id);
        invariants.onSent(
                raft(new Message.RequestVote(candidate.id, 0, term, candidate.last(), false, false, EntryId.ZERO)));
        for (var other : members) {
            if (other == candidate) continue;
            vote(other, term, candidate.id);
            grant(other, term, candidate.id);
            if (injectOnce(Flaw.VOTES_TWICE)) grant(other, term, other.id);
        }
        leader = candidate;
        append(candidate, new Entry(term, candidate.log.size() + 1, Entry.Type.NORMAL, Payload.EMPTY));
        reportStatus(candidate);
        var rival = members.get((int) (candidate.id % members.size()));
        if (rival.serves && candidate.serves && injectOnce(Flaw.LEADS_A_TERM_OF_ANOTHER)) {
            report(rival, new RaftStatus(RoleName.LEADER, rival.id, term, rival.commitIndex, 0, 0), rival.commitIndex);
        }
    }

    /** The highest index that any member has served. */
    private long committed() {
        return members.stream().mapToLong(member -> member.servedIndex).max().orElseThrow();
    }

    private void vote(Member member, long term, long candidate) {
        member.term = term;
        member.votedFor = candidate;
        invariants.walListener(member.id).onWrite(new WalBatch(List.of(), member.hardState(), null, true));
    }

    private void grant(Member member, long term, long candidate) {
        invariants.onSent(raft(new Message.RequestVoteResponse(member.id, candidate, term, false, true, EntryId.ZERO)));
    }

    // ---- the log

    private void propose() {
        var from = leader;
        if (from == null) return;
        var payload = Payload.of(new byte[] {(byte) contents, (byte) (contents++ >> 8)});
        append(from, new Entry(from.term, from.log.size() + 1, Entry.Type.NORMAL, payload));
    }

    private void append(Member member, Entry entry) {
        var more = List.of(entry);
        invariants.walListener(member.id).onWrite(new WalBatch(more, null, null, true));
        member.log.add(entry);
    }

    private void replicate(Member to) {
        var from = leader;
        if (from == null || from == to) return;
        int same = 0;
        while (same < Math.min(from.log.size(), to.log.size())
                && from.at(same + 1).equals(to.at(same + 1))) {
            same++;
        }
        int end = same + random.nextInt(from.log.size() - same + 1);
        send(from, to, same, List.copyOf(from.log.subList(same, end)));
        if (flawed) return;
        long match = end;
        if (match > from.commitIndex && from.at(match).term() == from.term) from.commitIndex = match;
        reportStatus(from);
        to.commitIndex = Math.max(to.commitIndex, Math.min(match, from.commitIndex));
        reportStatus(to);
    }

    private void send(Member from, Member to, int same, List<Entry> entries) {
        var previous = from.at(same);
        if (!entries.isEmpty() && injectOnce(Flaw.SENDS_WRONG_PREVIOUS_ENTRY)) {
            previous = new EntryId(previous.term() + 1, previous.index());
        }
        invariants.onSent(
                raft(new Message.AppendEntries(from.id, to.id, from.term, previous, entries, from.commitIndex)));
        if (injectOnce(Flaw.SENDS_AS_LEADER_IN_A_TERM_OF_ANOTHER)) {
            invariants.onSent(raft(new Message.Heartbeat(to.id, from.id, from.term, 0, 0)));
        }
        var written = new ArrayList<>(entries);
        if (!entries.isEmpty() && injectOnce(Flaw.WRITES_WRONG_PAYLOAD)) {
            var last = written.removeLast();
            written.add(new Entry(last.term(), last.index(), last.type(), Payload.of(new byte[] {1, 2, 3})));
        }
        to.term = from.term;
        if (!written.isEmpty()) {
            to.log.subList(same, to.log.size()).clear();
            to.log.addAll(written);
            invariants.walListener(to.id).onWrite(new WalBatch(written, null, null, true));
        }
        long more = injectOnce(Flaw.ACKNOWLEDGES_UNWRITTEN_ENTRY) ? to.log.size() + 1 : same + entries.size();
        acknowledge(to, more);
        if (!written.isEmpty() && injectOnce(Flaw.LOSES_AN_ACKNOWLEDGED_ENTRY)) {
            to.log.removeLast();
            recover(to, to.hardState());
        }
    }

    private void acknowledge(Member member, long match) {
        invariants.onSent(
                raft(new Message.AppendEntriesResponse(member.id, 0, member.term, match, false, EntryId.ZERO)));
    }

    // ---- restarts

    private void restart(Member member) {
        if (member == leader) leader = null;
        long before = member.term;
        var state = member.hardState();
        if (!member.log.isEmpty() && injectOnce(Flaw.LOSES_ITS_LOG)) member.log.clear();
        // the last batch counts as not yet durable, so the state is written twice
        invariants.walListener(member.id).onWrite(new WalBatch(List.of(), state, null, true));
        invariants.walListener(member.id).onWrite(new WalBatch(List.of(), state, null, true));
        if (!member.log.isEmpty() && injectOnce(Flaw.LOSES_AN_ENTRY)) member.log.removeLast();
        if (state.currentTerm() > 1 && injectOnce(Flaw.LOSES_ITS_TERM)) {
            state = new HardState(state.currentTerm() - 1, state.votedFor(), 0);
        }
        if (state.votedFor() != 0 && injectOnce(Flaw.LOSES_ITS_VOTE)) state = new HardState(state.currentTerm(), 0, 0);
        recover(member, state);
        if (before > 1 && injectOnce(Flaw.GOES_BACK_TO_AN_OLD_TERM)) {
            invariants.onSent(raft(new Message.RequestVoteResponse(member.id, 0, 0, false, false, EntryId.ZERO)));
        }
        if (member.servedIndex > 1 && injectOnce(Flaw.SERVES_AN_OLDER_STATE)) {
            report(member, status(member), member.servedIndex - 1);
        }
    }

    private void recover(Member member, HardState recovered) {
        invariants.onNotServing(name(member));
        invariants.onStart(member.id);
        var log = invariants.walListener(member.id);
        log.onRecovered(new WalBatch(List.of(), recovered, null, true));
        if (!member.log.isEmpty()) log.onRecovered(new WalBatch(List.copyOf(member.log), null, null, true));
        log.onWrite(new WalBatch(List.of(), member.hardState(), null, true));
        member.serves = false;
    }

    /** The member serves once it has applied all that it had served before its restart. */
    private void reportStatus(Member member) {
        if (member.commitIndex == 0 || member.commitIndex < member.servedIndex) return;
        member.serves = true;
        member.servedIndex = member.commitIndex;
        report(member, status(member), member.commitIndex);
        if (member.term > 1 && injectOnce(Flaw.REPORTS_OLDER_TERM)) {
            report(
                    member,
                    new RaftStatus(RoleName.FOLLOWER, 0, member.term - 1, member.commitIndex, 0, 0),
                    member.commitIndex);
        }
        if (injectOnce(Flaw.REPORTS_LOWER_COMMIT_INDEX)) {
            report(
                    member,
                    new RaftStatus(RoleName.FOLLOWER, 0, member.term, member.commitIndex - 1, 0, 0),
                    member.commitIndex);
        }
    }

    private RaftStatus status(Member member) {
        boolean leads = member == leader;
        return new RaftStatus(
                leads ? RoleName.LEADER : RoleName.FOLLOWER,
                leads ? member.id : 0,
                member.term,
                member.commitIndex,
                0,
                0);
    }

    private void report(Member member, RaftStatus status, long applied) {
        invariants.onStatus(name(member), member.id, status, applied, () -> member.at(applied)
                .term());
    }

    private static String name(Member member) {
        return "m" + member.id;
    }

    private static PeerMessage raft(Message message) {
        return new PeerMessage.Raft(message);
    }
}
