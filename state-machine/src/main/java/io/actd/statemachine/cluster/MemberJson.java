package io.actd.statemachine.cluster;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import io.actd.raft.Membership;
import java.math.BigInteger;
import java.util.List;

/**
 * etcd's JSON for members, conf states and downgrades (spec FM-68, FM-72, FM-73). Ids are unsigned decimal numbers
 * (spec FM-4). Fields have a fixed order, and empty ones are omitted.
 */
final class MemberJson {

    private static final ObjectMapper JSON = new ObjectMapper();

    private MemberJson() {}

    static byte[] member(Member member, MemberRegistration registration) {
        var json = toJson(member);
        if (registration.disk() != null) json.put("disk", unsigned(registration.disk()));
        if (registration.autoPromote()) json.put("toVote", true);
        return encode(json);
    }

    static String members(List<Member> members) {
        return JSON.createArrayNode()
                .addAll(members.stream().map(MemberJson::toJson).toList())
                .toString();
    }

    static MemberRegistration registration(byte[] text) {
        var json = parse(RecordCodec.text(text));
        return new MemberRegistration(
                json.has("disk") ? id(json, "disk") : null, json.path("toVote").asBoolean());
    }

    static Member member(byte[] text) {
        return member(parse(RecordCodec.text(text)));
    }

    /** Parses the fields of a member except its ID. etcd's v2 store keeps them in two objects (spec FM-42, FM-44). */
    static Member.Builder attributes(String text) {
        return attributes(parse(text));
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

    static ObjectNode toJson(Member member) {
        var json = JSON.createObjectNode().put("id", unsigned(member.getID()));
        if (member.getPeerURLsCount() == 0) json.putNull("peerURLs");
        for (var url : member.getPeerURLsList()) {
            json.withArrayProperty("peerURLs").add(url);
        }
        if (member.getIsLearner()) json.put("isLearner", true);
        if (!member.getName().isEmpty()) json.put("name", member.getName());
        for (var url : member.getClientURLsList()) {
            json.withArrayProperty("clientURLs").add(url);
        }
        return json;
    }

    static Member member(JsonNode json) {
        if (!json.has("id")) throw new IllegalArgumentException("a member without id");
        return attributes(json).setID(id(json, "id")).build();
    }

    private static Member.Builder attributes(JsonNode json) {
        return Member.newBuilder()
                .setName(json.path("name").asText(""))
                .addAllClientURLs(strings(json.path("clientURLs")))
                .addAllPeerURLs(strings(json.path("peerURLs")))
                .setIsLearner(json.path("isLearner").asBoolean());
    }

    static BigInteger unsigned(long id) {
        return new BigInteger(Long.toUnsignedString(id));
    }

    /** Returns 0 if the field is missing. */
    static long id(JsonNode json, String name) {
        return Long.parseUnsignedLong(json.path(name).asText("0"));
    }

    private static List<String> strings(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    static byte[] encode(JsonNode json) {
        return RecordCodec.utf8(json.toString());
    }

    /** Throws {@link IllegalArgumentException} unless the text is a JSON object. */
    static JsonNode parse(String text) {
        try {
            if (JSON.readTree(text) instanceof ObjectNode json) return json;
            throw new IllegalArgumentException("not a JSON object");
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e.getOriginalMessage(), e);
        }
    }
}
