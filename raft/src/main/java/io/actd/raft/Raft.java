package io.actd.raft;

import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.Message.RequestVote;
import io.actd.raft.Message.RequestVoteResponse;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;

/** One member of a Raft group. Not thread-safe: one owner feeds it events. */
public final class Raft {
    private final RaftState state;
    private Role role;

    /**
     * Starts as a follower with the recovered state. The first step hands out the entries that are committed but not
     * applied.
     */
    public Raft(RaftConfig config, RecoveredState recovered, RandomGenerator random) {
        state = new RaftState(config, recovered, random);
        role = new Follower(state, 0, 0); // §5.2: servers start up as followers
    }

    /** Applies the rules to one event. */
    public Step on(Event event) {
        boolean saveCommit = false;
        switch (event) {
            case Event.Tick tick -> {
                saveCommit = true;
                become(role.tick());
            }
            case Event.Receive receive -> receive(receive.message());
            case Event.Propose propose -> become(role.propose(propose.type(), propose.payloads()));
            case Event.ReadIndex read -> become(role.readIndex(read.readId()));
            case Event.Persisted persisted -> {
                state.onPersisted(persisted.last());
                become(role.onPersisted());
            }
            case Event.Applied applied -> state.onApplied(applied.index());
            case Event.MembershipApplied applied -> {
                if (state.applyMembership(applied.index(), applied.membership())) {
                    become(role.onMembershipChanged());
                }
            }
            case Event.Compact compact -> {
                saveCommit = true; // a mark counts on disk only if the saved commit index has reached it (spec FM-29)
                state.compact(compact, role.retainAfterIndex());
            }
            case Event.LogRead read -> role.onLogRead(read);
            case Event.Campaign campaign -> become(role.campaign());
            case Event.TransferLeadership transfer -> become(role.transferLeadership(transfer.to()));
            case Event.PeerUnreachable unreachable -> role.onPeerUnreachable(unreachable.peer());
            case Event.SnapshotSent sent -> role.onSnapshotSent(sent);
            case Event.SnapshotInstalled installed -> {
                saveCommit = true;
                state.onSnapshotInstalled(installed.snapshot());
                role.onSnapshotInstalled();
                become(role.onMembershipChanged());
            }
            case Event.SnapshotAbandoned abandoned -> state.onSnapshotAbandoned();
        }
        return state.finish(role, saveCommit);
    }

    private void become(Role next) {
        if (next != role) {
            role.onExit();
            role = next;
        }
    }

    /**
     * Applies the term rule (§5.1), which is the same for all messages and roles. Then the role handles the message.
     */
    private void receive(Message message) {
        if (message.to() != state.self()) {
            return;
        }
        if (message.term() > state.currentTerm()) {
            if (message instanceof RequestVote request && !request.leadershipTransfer() && role.hasCurrentLeader()) {
                return; // §6, thesis §4.2.3: a member that hears a leader neither votes nor takes over the term
            }
            if (!carriesFutureTerm(message)) {
                state.enterTerm(message.term());
                become(role.follow(leaderOf(message)));
            }
        } else if (message.term() < state.currentTerm()) {
            rejectStale(message);
            return;
        }
        become(role.receive(message));
    }

    /**
     * Thesis §9.6: a pre-vote and its grant carry a term that no member is in yet. A denial carries the term of its
     * sender.
     */
    private static boolean carriesFutureTerm(Message message) {
        return switch (message) {
            case RequestVote request -> request.preVote();
            case RequestVoteResponse response -> response.preVote() && response.granted();
            default -> false;
        };
    }

    private static long leaderOf(Message message) {
        return switch (message) {
            case Message.AppendEntries append -> append.from();
            case Message.Heartbeat heartbeat -> heartbeat.from();
            case Message.InstallSnapshot install -> install.from();
            case Message.TimeoutNow timeout -> timeout.from();
            default -> 0;
        };
    }

    /**
     * §5.1: rejects a request with a stale term. The answer carries the present term, which makes an old leader step
     * down. A leader also steps down if its follower raised the term alone in a partition: otherwise the two would
     * ignore each other for ever.
     */
    private void rejectStale(Message message) {
        long self = state.self();
        long to = message.from();
        switch (message) {
            case RequestVote request ->
                state.send(new RequestVoteResponse(self, to, state.currentTerm(), request.preVote(), false));
            case Message.AppendEntries ignored -> sendTermTo(to);
            case Message.Heartbeat ignored -> sendTermTo(to);
            case Message.InstallSnapshot ignored -> sendTermTo(to);
            default -> {} // late answers, and requests whose clients will ask again
        }
    }

    private void sendTermTo(long oldLeader) {
        state.send(new AppendEntriesResponse(state.self(), oldLeader, state.currentTerm(), 0, true, EntryId.ZERO));
    }

    public Effect.RoleName role() {
        return role.name();
    }

    /** [persistent] monotonic. */
    public long currentTerm() {
        return state.currentTerm();
    }

    /** The leader as far as this member knows, 0 if none. */
    public long leader() {
        return role.leader();
    }

    /** [volatile] monotonic. */
    public long commitIndex() {
        return state.commitIndex();
    }

    public EntryId lastEntry() {
        return state.log().last();
    }

    /** Peers that answer need the log behind this index; {@link Long#MAX_VALUE} if none does. */
    public long retainAfterIndex() {
        return role.retainAfterIndex();
    }

    /** Bytes of the log in memory. */
    public long logBytes() {
        return state.log().sizeBytes();
    }

    public Membership membership() {
        return state.membership();
    }

    /**
     * Highest index known to be durable at that member. Empty if it is not in the group, or if this member does not
     * lead.
     */
    public OptionalLong matchIndex(long member) {
        return role.matchIndex(member);
    }
}
