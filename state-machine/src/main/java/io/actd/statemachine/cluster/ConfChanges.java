package io.actd.statemachine.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.protocol.api.Member;
import io.actd.protocol.wal.ConfChange;
import io.actd.statemachine.cluster.ConfChangeRules.AutomaticChange;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes conf change entries with their JSON contexts (spec FM-19, FM-20). */
public final class ConfChanges {
    /**
     * The decoded context of a conf change.
     *
     * @param promote whether a learner is promoted, in which case only the member's id is used
     * @param maxLearners the learner limit from the proposing member's flags; 0 if unset
     * @param replaces the id of the member whose disk was lost and that this one replaces; 0 if none
     * @param disk the first disk of an added member; 0 if unset
     * @param details null unless this is an {@link AutomaticChange}
     */
    record Context(
            Member member,
            boolean promote,
            int maxLearners,
            long replaces,
            long disk,
            @Nullable ByteString details) {}

    /** The name that {@link AutomaticChange#details} has in the log. */
    private static final String DETAILS = "managed";

    private ConfChanges() {}

    /** Encodes the bootstrap entry of one initial member. No request waits for it. */
    public static byte[] bootstrap(Member member) {
        return add(0, member, 0);
    }

    /**
     * Encodes the addition of a voter, or of a learner if {@code member} is one. A learner is rejected at apply time if
     * there are already {@code maxLearners}.
     */
    public static byte[] add(long requestId, Member member, int maxLearners) {
        boolean learner = member.getIsLearner();
        var context = MemberJson.toJson(member);
        if (learner && maxLearners > 0) context.put("maxLearners", maxLearners);
        var type = learner ? ConfChange.Type.AddLearnerNode : ConfChange.Type.AddNode;
        return encode(requestId, type, context);
    }

    /**
     * Encodes the atomic replacement of a member whose disk was lost.
     *
     * @param replacement a learner with the name and peer URLs of the lost member; its id is the id of its disk
     */
    public static byte[] replace(long requestId, long lost, Member replacement) {
        var context = MemberJson.toJson(replacement).put("replaces", MemberJson.unsigned(lost));
        return encode(requestId, ConfChange.Type.AddLearnerNode, context);
    }

    /** Encodes the binding of an added member to its first disk. The member participates only from then on. */
    public static byte[] bind(long requestId, long memberId, long disk) {
        var context = MemberJson.toJson(withId(memberId)).put("disk", MemberJson.unsigned(disk));
        return encode(requestId, ConfChange.Type.UpdateNode, context);
    }

    /** Encodes the promotion of a learner to a voter. */
    public static byte[] promote(long requestId, long memberId) {
        var context = MemberJson.toJson(withId(memberId)).put("isPromote", true);
        return encode(requestId, ConfChange.Type.AddNode, context);
    }

    /** Encodes a change of the peer URLs of a member. */
    public static byte[] update(long requestId, long memberId, List<String> peerUrls) {
        var member =
                Member.newBuilder().setID(memberId).addAllPeerURLs(peerUrls).build();
        return encode(requestId, ConfChange.Type.UpdateNode, MemberJson.toJson(member));
    }

    /** Encodes the permanent removal of a member. */
    public static byte[] remove(long requestId, long memberId) {
        return encode(requestId, ConfChange.Type.RemoveNode, memberId, new byte[0]);
    }

    /** Encodes the change of an extension. */
    public static byte[] automatic(long requestId, AutomaticChange change) {
        var context = MemberJson.toJson(change.member());
        if (change.replaces() != 0) context.put("replaces", MemberJson.unsigned(change.replaces()));
        context.put(DETAILS, change.details().toByteArray());
        return encode(requestId, change.type(), context);
    }

    /** Returns whether the entry was encoded by {@link #automatic}. */
    public static boolean isAutomatic(byte[] data) {
        return context(parse(data)).details() != null;
    }

    /** Returns whether the entry was encoded by {@link #replace}. */
    public static boolean isReplacement(byte[] data) {
        return context(parse(data)).replaces() != 0;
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
        return context(change).replaces();
    }

    /** Decodes the context. An empty one stands for a member of which only the ID is known. */
    static Context context(ConfChange change) {
        if (change.getContext().isEmpty()) return new Context(withId(change.getNodeId()), false, 0, 0, 0, null);
        var json = MemberJson.parse(change.getContext().toStringUtf8());
        return new Context(
                MemberJson.member(json),
                json.path("isPromote").asBoolean(),
                json.path("maxLearners").asInt(),
                MemberJson.id(json, "replaces"),
                MemberJson.id(json, "disk"),
                json.has(DETAILS) ? bytes(json.get(DETAILS)) : null);
    }

    private static ByteString bytes(JsonNode base64) {
        try {
            var decoded = base64.binaryValue();
            if (decoded == null) throw new IOException("not a string");
            return ByteString.copyFrom(decoded);
        } catch (IOException e) {
            throw new IllegalArgumentException("the details of a conf change are not Base64", e);
        }
    }

    private static Member withId(long memberId) {
        return Member.newBuilder().setID(memberId).build();
    }

    private static byte[] encode(long requestId, ConfChange.Type type, JsonNode context) {
        return encode(requestId, type, MemberJson.id(context, "id"), MemberJson.encode(context));
    }

    /** Every scalar is written, zero included (spec FM-3). */
    private static byte[] encode(long requestId, ConfChange.Type type, long memberId, byte[] context) {
        var change = ConfChange.newBuilder().setId(requestId).setType(type).setNodeId(memberId);
        if (context.length > 0) change.setContext(ByteString.copyFrom(context));
        return change.build().toByteArray();
    }
}
