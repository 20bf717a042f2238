package io.actd.actors.api;

import com.google.protobuf.Message;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.Member;
import io.actd.protocol.peer.PeerProto;
import io.actd.raft.Entry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Something that has happened to a member, as a {@link MemberListener} receives it. All events are rare: ordinary reads
 * and writes cause none.
 *
 * <p>An event with an {@link Entry} is delivered by the applier directly after that entry, so the listener sees the
 * state that the entry has left. After a restart, the entries that the store had not flushed are applied and reported
 * again.
 */
@ExtensionApi
public sealed interface MemberEvent {
    /**
     * The member has opened its store and has not applied anything yet. This is the first event. The member's actors do
     * not run yet, so the listener may only read from {@code member}.
     */
    record Opened(ReadApi member, String name) implements MemberEvent {}

    /** The member has applied all entries that were committed before its start. */
    record CaughtUp() implements MemberEvent {}

    /** The leader or the term has changed. The new status may have no leader. */
    record LeaderChanged(RaftStatus status) implements MemberEvent {}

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
    record DegradationChanged(@Nullable Problem reason) implements MemberEvent {}

    /** A configuration change was applied. It may have left the members as they were {@code before}. */
    record ConfChangeApplied(Entry entry, List<Member> before) implements MemberEvent {}

    /** An Alarm command was applied. It may have left the alarms as they were. */
    record AlarmApplied(Entry entry) implements MemberEvent {}

    /** A command has raised the compacted revision of the store. */
    record Compacted(Entry entry) implements MemberEvent {}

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
}
