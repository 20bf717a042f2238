package io.actd.statemachine.cluster;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import io.actd.raft.Membership;
import java.io.IOException;
import java.math.BigInteger;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * etcd's JSON for members, conf change contexts, conf states and downgrades (spec FM-20, FM-68, FM-72, FM-73). Ids are
 * unsigned decimal numbers (spec FM-4). Fields have a fixed order, and empty ones are omitted.
 */
final class MemberJson {
    /**
     * The context of a conf change.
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
            @Nullable ByteString details) {
        static Context of(Member member) {
            return add(member, 0);
        }

        static Context add(Member member, int maxLearners) {
            return new Context(member, false, maxLearners, 0, 0, null);
        }

        static Context promote(Member learner) {
            return new Context(learner, true, 0, 0, 0, null);
        }

        static Context replace(Member replacement, long lostId) {
            return new Context(replacement, false, 0, lostId, 0, null);
        }

        static Context of(AutomaticChange change) {
            return new Context(change.member(), false, 0, change.replaces(), 0, change.details());
        }

        static Context bind(Member member, long disk) {
            return new Context(member, false, 0, 0, disk, null);
        }
    }

    /** The name that {@link AutomaticChange#details} has in the log. */
    private static final String DETAILS = "managed";

    private static final ObjectMapper JSON = new ObjectMapper();

    private MemberJson() {}

    static byte[] context(Context context) {
        var json = toJson(context.member);
        if (context.promote) json.put("isPromote", true);
        if (context.maxLearners > 0) json.put("maxLearners", context.maxLearners);
        if (context.replaces != 0) json.put("replaces", unsigned(context.replaces));
        if (context.disk != 0) json.put("disk", unsigned(context.disk));
        if (context.details != null) json.put(DETAILS, context.details.toByteArray());
        return encode(json);
    }

    static Context context(byte[] text) {
        var json = parse(RecordCodec.text(text));
        return new Context(
                member(json),
                json.path("isPromote").asBoolean(),
                json.path("maxLearners").asInt(),
                id(json, "replaces"),
                id(json, "disk"),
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

    static byte[] member(Member member, MemberRegistration registration) {
        var json = toJson(member);
        if (registration.disk() != null) json.put("disk", unsigned(registration.disk()));
        if (registration.autoPromote()) json.put("toVote", true);
        return encode(json);
    }

    static MemberRegistration registration(byte[] text) {
        var json = parse(RecordCodec.text(text));
        return new MemberRegistration(
                json.has("disk") ? id(json, "disk") : null, json.path("toVote").asBoolean());
    }

    static Member member(byte[] text) {
        return member(parse(RecordCodec.text(text)));
    }

    /** Parses only the name and the client URLs (spec FM-42). */
    static Member attributes(String text) {
        return attributes(parse(text)).build();
    }

    /** Parses only the peer URLs and whether the member is a learner (spec FM-44). */
    static Member raftAttributes(String text) {
        var json = parse(text);
        return Member.newBuilder()
                .addAllPeerURLs(strings(json.path("peerURLs")))
                .setIsLearner(json.path("isLearner").asBoolean())
                .build();
    }

    /** Parses the voters of a conf state. */
    static List<Long> voters(byte[] text) {
        return strings(parse(RecordCodec.text(text)).path("voters")).stream()
                .map(Long::parseUnsignedLong)
                .toList();
    }

    static byte[] confState(Membership membership) {
        var json = JSON.createObjectNode();
        for (long id : membership.voters()) json.withArrayProperty("voters").add(unsigned(id));
        for (long id : membership.learners()) json.withArrayProperty("learners").add(unsigned(id));
        return encode(json.put("auto_leave", false));
    }

    static byte[] downgrade(DowngradeInfo downgrade) {
        return encode(JSON.createObjectNode()
                .put("target-version", downgrade.getTargetVersion())
                .put("enabled", downgrade.getEnabled()));
    }

    static DowngradeInfo downgrade(byte[] text) {
        var json = parse(RecordCodec.text(text));
        return DowngradeInfo.newBuilder()
                .setTargetVersion(json.path("target-version").asText(""))
                .setEnabled(json.path("enabled").asBoolean())
                .build();
    }

    private static ObjectNode toJson(Member member) {
        var json = JSON.createObjectNode().put("id", unsigned(member.getID()));
        if (member.getPeerURLsCount() == 0) json.putNull("peerURLs");
        for (var url : member.getPeerURLsList())
            json.withArrayProperty("peerURLs").add(url);
        if (member.getIsLearner()) json.put("isLearner", true);
        if (!member.getName().isEmpty()) json.put("name", member.getName());
        for (var url : member.getClientURLsList())
            json.withArrayProperty("clientURLs").add(url);
        return json;
    }

    private static Member member(JsonNode json) {
        if (!json.has("id")) throw new IllegalArgumentException("a member without id");
        return attributes(json)
                .setID(id(json, "id"))
                .addAllPeerURLs(strings(json.path("peerURLs")))
                .setIsLearner(json.path("isLearner").asBoolean())
                .build();
    }

    private static Member.Builder attributes(JsonNode json) {
        return Member.newBuilder()
                .setName(json.path("name").asText(""))
                .addAllClientURLs(strings(json.path("clientURLs")));
    }

    private static BigInteger unsigned(long id) {
        return new BigInteger(Long.toUnsignedString(id));
    }

    /** Returns 0 if the field is missing. */
    private static long id(JsonNode json, String name) {
        return Long.parseUnsignedLong(json.path(name).asText("0"));
    }

    private static List<String> strings(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    private static byte[] encode(JsonNode json) {
        return RecordCodec.utf8(json.toString());
    }

    /** Throws {@link IllegalArgumentException} unless the text is a JSON object. */
    private static JsonNode parse(String text) {
        try {
            if (JSON.readTree(text) instanceof ObjectNode json) return json;
            throw new IllegalArgumentException("not a JSON object");
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e.getOriginalMessage(), e);
        }
    }
}
