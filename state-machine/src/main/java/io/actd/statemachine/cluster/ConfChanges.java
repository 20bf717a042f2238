package io.actd.statemachine.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.protocol.api.Member;
import io.actd.protocol.wal.ConfChange;
import java.util.List;

/** Encodes and decodes conf change entries with their JSON contexts (spec FM-19, FM-20). */
public final class ConfChanges {
    private ConfChanges() {}

    /** Encodes the bootstrap entry of one initial member. No request waits for it. */
    public static byte[] bootstrap(Member member) {
        return add(0, member, 0);
    }

    /**
     * Adds a voter, or a learner if {@code member} is one. A learner is rejected at apply time if there are already {@code maxLearners}.
     */
    public static byte[] add(long requestId, Member member, int maxLearners) {
        boolean learner = member.getIsLearner();
        var context = MemberJson.Context.add(member, learner ? maxLearners : 0);
        var type = learner ? ConfChange.Type.AddLearnerNode : ConfChange.Type.AddNode;
        return encode(requestId, type, context);
    }

    /**
     * Atomically replaces a member whose disk was lost.
     *
     * @param replacement a learner with the name and peer URLs of the lost member; its id is the id of its disk
     */
    public static byte[] replace(long requestId, long lost, Member replacement) {
        return encode(requestId, ConfChange.Type.AddLearnerNode, MemberJson.Context.replace(replacement, lost));
    }

    /** Binds an added member to its first disk. The member participates only from then on. */
    public static byte[] bind(long requestId, long memberId, long disk) {
        var member = Member.newBuilder().setID(memberId).build();
        return encode(requestId, ConfChange.Type.UpdateNode, MemberJson.Context.bind(member, disk));
    }

    /** Promotes a learner to a voter. */
    public static byte[] promote(long requestId, long memberId) {
        var member = Member.newBuilder().setID(memberId).build();
        return encode(requestId, ConfChange.Type.AddNode, MemberJson.Context.promote(member));
    }

    /** Changes the peer URLs of a member. */
    public static byte[] update(long requestId, long memberId, List<String> peerUrls) {
        var member =
                Member.newBuilder().setID(memberId).addAllPeerURLs(peerUrls).build();
        return encode(requestId, ConfChange.Type.UpdateNode, MemberJson.Context.of(member));
    }

    /** Removes a member permanently. */
    public static byte[] remove(long requestId, long memberId) {
        return encode(requestId, ConfChange.Type.RemoveNode, memberId, new byte[0]);
    }

    /** Encodes the change of an extension. */
    public static byte[] automatic(long requestId, AutomaticChange change) {
        return encode(requestId, change.type(), MemberJson.Context.of(change));
    }

    /** Returns whether the entry was encoded by {@link #automatic}. */
    public static boolean isAutomatic(byte[] data) {
        var context = parse(data).getContext();
        return !context.isEmpty() && MemberJson.context(context.toByteArray()).details() != null;
    }

    /** Returns whether the entry was encoded by {@link #replace}. */
    public static boolean isReplacement(byte[] data) {
        var context = parse(data).getContext();
        return !context.isEmpty() && MemberJson.context(context.toByteArray()).replaces() != 0;
    }

    /**
     * Decodes the payload of a conf change entry.
     *
     * @throws IllegalArgumentException if the bytes are not a conf change
     */
    public static ConfChange parse(byte[] data) {
        try {
            return ConfChange.parseFrom(data);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a conf change: " + data.length + " bytes", e);
        }
    }

    /** Returns the ID of the member that this entry removes or replaces; 0 if none. */
    public static long removedMember(byte[] data) {
        var change = parse(data);
        if (change.getType() == ConfChange.Type.RemoveNode) return change.getNodeId();
        return change.getContext().isEmpty()
                ? 0
                : MemberJson.context(change.getContext().toByteArray()).replaces();
    }

    private static byte[] encode(long requestId, ConfChange.Type type, MemberJson.Context context) {
        return encode(requestId, type, context.member().getID(), MemberJson.context(context));
    }

    /** Every scalar is written, zero included (spec FM-3). */
    private static byte[] encode(long requestId, ConfChange.Type type, long memberId, byte[] context) {
        var change = ConfChange.newBuilder().setId(requestId).setType(type).setNodeId(memberId);
        if (context.length > 0) change.setContext(ByteString.copyFrom(context));
        return change.build().toByteArray();
    }
}
