package io.actd.actors.api;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.peer.PeerProto;
import io.actd.raft.Entry;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateView;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Something that has happened to a member, as a {@link MemberListener} receives it. All events are rare: ordinary reads
 * and writes cause none.
 *
 * <p>An {@link Applied} event is delivered by the applier directly after that entry, so the listener sees the state
 * that the entry has left. After a restart, the entries that the store had not flushed are applied and reported again.
 */
@ExtensionApi
public sealed interface MemberEvent {
    /** The member has opened its store and has not applied anything yet. This is the first event. */
    record Opened(long memberId, String name, StateView state, MemoryBudgets memory) implements MemberEvent {}

    /** The member has applied all entries that were committed before its start. */
    record CaughtUp() implements MemberEvent {}

    /** The leader or the term has changed. The new status may have no leader. */
    record LeaderChanged(RaftStatus status) implements MemberEvent {
        /** What holds before the first such event. */
        public static final LeaderChanged NONE = new LeaderChanged(RaftStatus.STARTING);

        /** Returns the ID of the leader; 0 if none is known. */
        public long leader() {
            return status.leader();
        }

        public long term() {
            return status.term();
        }

        public boolean hasLeader() {
            return status.hasLeader();
        }

        /** Returns whether this member leads. */
        public boolean isLeader() {
            return status.isLeader();
        }
    }

    /** The leader's process has closed its connections, and accepts no new ones. */
    record LeaderDown() implements MemberEvent {}

    /**
     * The member was asked to vote in this term, or was told to campaign for it.
     *
     * @param isTransfer whether the leader of the previous term has started the election
     */
    record ElectionStarted(long term, boolean isTransfer) implements MemberEvent {}

    /**
     * The member tries to hand over its leadership. The attempt may fail, for example if the member does not lead any
     * more.
     */
    record TransferStarted(TransferReason reason) implements MemberEvent {}

    /** The member has become much slower than the others for this reason, or with null no longer is. */
    record DegradationChanged(@Nullable Problem reason) implements MemberEvent {
        /** Returns the reason in words that can follow "because", or null. */
        public @Nullable String text() {
            return reason == null ? null : reason.text();
        }
    }

    /** An event that an entry of the log has caused. */
    sealed interface Applied extends MemberEvent {
        Entry entry();

        default long index() {
            return entry().index();
        }

        default long term() {
            return entry().term();
        }

        /** Decodes the entry, which must not be a configuration change. */
        default InternalRaftRequest command() {
            return CommandPayload.decode(entry().payload());
        }
    }

    /** A configuration change was applied. It may have left the members as they were {@code before}. */
    record ConfChangeApplied(Entry entry, List<Member> before) implements Applied {
        /** Returns whether an extension has decided on the change. */
        public boolean isAutomatic() {
            return ConfChanges.isAutomatic(entry.payload().bytes());
        }

        /** Returns whether the change replaces a member whose disk was lost. */
        public boolean isReplacement() {
            return ConfChanges.isReplacement(entry.payload().bytes());
        }
    }

    /** An Alarm command was applied. It may have left the alarms as they were. */
    record AlarmApplied(Entry entry) implements Applied {}

    /** A command has raised the compacted revision of the store. */
    record Compacted(Entry entry) implements Applied {}

    /**
     * The transfer of a snapshot to a peer has ended.
     *
     * @param corrupt whether the peer asked for the snapshot because its store is corrupt
     */
    record SnapshotSent(long peer, boolean delivered, boolean corrupt) implements MemberEvent {}

    /** The applier has replaced the store with a snapshot from the leader. */
    record SnapshotInstalled(boolean wasCorrupt) implements MemberEvent {}

    /** The member has replaced damaged records with the copies of a peer. */
    record RecordsRepaired(int count, long peer) implements MemberEvent {}

    /** No member has an intact copy of some records that are damaged here. */
    record RecordsLost(int count) implements MemberEvent {
        /** What an operator can do about damage that no member can repair. */
        public static final String ADVICE =
                "restore a backup, or stop the member and run \"actdutl salvage --data-dir DIR --output-dir NEW_DIR\"";
    }

    /** The last part of a snapshot is on its way to a client. */
    record SnapshotDownloaded() implements MemberEvent {}

    /** The member is about to send its last message to each peer and to exit. The listener may add to that message. */
    record Leaving(PeerProto.Leaving.Builder lastMessage) implements MemberEvent {}

    /** A peer has shut down gracefully. */
    record PeerLeft(long peer, PeerProto.Leaving lastMessage) implements MemberEvent {}

    /**
     * A peer that this member has heard from has fallen silent, or is heard again. It may have shut down gracefully.
     */
    record PeerConnectionChanged(long peer, boolean connected) implements MemberEvent {}

    /**
     * A member of another cluster, or of another incarnation of this one, has answered at these peer URLs or has
     * claimed them.
     */
    record OtherIncarnationSeen(List<String> peerUrls) implements MemberEvent {}

    /**
     * An event that an extension has published for other extensions. It is a message of the module {@code protocol}, so
     * that the extensions do not have to import each other.
     */
    record FromExtension(Message message) implements MemberEvent {}

    /** Why a leader hands its leadership to another member. */
    enum TransferReason {
        REQUESTED("a client requested it"),
        SHUTDOWN("it was shutting down"),
        PLACEMENT("managed membership chose another leader"),
        SLOW_CPU("it got too little CPU time"),
        SLOW_WAL("its WAL was slow"),
        SLOW_STORE("its store was slow"),
        SLOW_LINKS("its links to the other voters were slow"),
        FULL_DISK("its disk was nearly full"),
        CORRUPT_STORE("its store was corrupt"),
        LOST_QUORUM("it had lost its quorum");

        private final String text;

        TransferReason(String text) {
            this.text = text;
        }

        /** Returns the words that follow "the leader handed over, because". */
        public String text() {
            return text;
        }

        /** Returns whether something was wrong with the leader. */
        public boolean isFailure() {
            return this != REQUESTED && this != SHUTDOWN && this != PLACEMENT;
        }
    }
}
