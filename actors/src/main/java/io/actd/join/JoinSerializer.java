package io.actd.join;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.actd.identity.History;
import io.actd.join.JoinMessage.ClusterQuestion;
import io.actd.join.JoinMessage.Described;
import io.actd.join.JoinMessage.Founder;
import io.actd.join.JoinMessage.NotReady;
import io.actd.join.JoinMessage.Starting;
import io.actd.protocol.join.ClusterAnswer;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/** Encodes a {@link JoinMessage} as protobuf behind its CRC-32C. Pekko creates the serializer from its configuration. */
public final class JoinSerializer extends SerializerWithStringManifest {
    private static final int IDENTIFIER = 1_100_201;
    private static final String QUESTION = "q";
    private static final String ANSWER = "a";

    private final ExtendedActorSystem system;

    public JoinSerializer(ExtendedActorSystem system) {
        this.system = system;
    }

    @Override
    public int identifier() {
        return IDENTIFIER;
    }

    @Override
    public String manifest(Object message) {
        return switch ((JoinMessage) message) {
            case ClusterQuestion question -> QUESTION;
            case JoinMessage.ClusterAnswer answer -> ANSWER;
        };
    }

    @Override
    public byte[] toBinary(Object message) {
        return switch ((JoinMessage) message) {
            case ClusterQuestion question ->
                checked(io.actd.protocol.join.ClusterQuestion.newBuilder()
                        .setAbout(question.about())
                        .setReplacement(question.replacement())
                        .setReplyTo(resolver().toSerializationFormat(question.replyTo()))
                        .build());
            case NotReady notReady -> checked(ClusterAnswer.getDefaultInstance());
            case Starting starting ->
                checked(ClusterAnswer.newBuilder()
                        .setClusterId(starting.clusterId())
                        .setHistory(history(starting.history()))
                        .build());
            case Founder founder ->
                checked(ClusterAnswer.newBuilder()
                        .setFounder(io.actd.protocol.join.Founder.newBuilder()
                                .setClusterId(founder.clusterId())
                                .setMemberId(founder.memberId())
                                .setDisk(founder.disk())
                                .putAllProposal(founder.proposal()))
                        .build());
            case Described described ->
                checked(ClusterAnswer.newBuilder()
                        .setReady(true)
                        .setClusterId(described.cluster().id())
                        .setClusterVersion(described.cluster().version())
                        .addAllMembers(described.cluster().members())
                        .setRemoved(described.removed())
                        .setReplacementRemoved(described.replacementRemoved())
                        .setHistory(history(described.cluster().history()))
                        .setHasLeader(described.hasLeader())
                        .setUptimeSeconds(described.uptimeSeconds())
                        .putAllDisks(described.cluster().disks())
                        .build());
        };
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        var body = body(bytes);
        try {
            return switch (manifest) {
                case QUESTION -> question(io.actd.protocol.join.ClusterQuestion.parseFrom(body));
                case ANSWER -> answer(ClusterAnswer.parseFrom(body));
                default -> throw new NotSerializableException("no join message " + manifest);
            };
        } catch (InvalidProtocolBufferException e) {
            throw new NotSerializableException("join message " + manifest + ": " + e.getMessage());
        }
    }

    private ClusterQuestion question(io.actd.protocol.join.ClusterQuestion question) {
        return new ClusterQuestion(
                question.getAbout(), question.getReplacement(), resolver().resolveActorRef(question.getReplyTo()));
    }

    private static JoinMessage.ClusterAnswer answer(ClusterAnswer answer) {
        if (answer.hasFounder()) {
            var founder = answer.getFounder();
            return new Founder(
                    founder.getClusterId(), founder.getMemberId(), founder.getDisk(), founder.getProposalMap());
        }
        var told = answer.getHistory();
        var history = new History(told.getId(), told.getSince(), told.getFoundersMap());
        if (!answer.getReady())
            return answer.hasHistory() ? new Starting(answer.getClusterId(), history) : NotReady.INSTANCE;
        var cluster = new RunningCluster(
                answer.getClusterId(),
                answer.getClusterVersion(),
                answer.getMembersList(),
                history,
                answer.getDisksMap());
        return new Described(
                cluster,
                answer.getRemoved(),
                answer.getReplacementRemoved(),
                answer.getHasLeader(),
                answer.getUptimeSeconds());
    }

    private static io.actd.protocol.join.History history(History history) {
        return io.actd.protocol.join.History.newBuilder()
                .setId(history.id())
                .setSince(history.sinceMillis())
                .putAllFounders(history.founders())
                .build();
    }

    private ActorRefResolver resolver() {
        return ActorRefResolver.get(Adapter.toTyped(system));
    }

    private static byte[] checked(MessageLite message) {
        byte[] body = message.toByteArray();
        return ByteBuffer.allocate(Integer.BYTES + body.length)
                .putInt(crc(ByteBuffer.wrap(body)))
                .put(body)
                .array();
    }

    private static ByteBuffer body(byte[] bytes) throws NotSerializableException {
        var buffer = ByteBuffer.wrap(bytes);
        if (bytes.length < Integer.BYTES || buffer.getInt() != crc(buffer.duplicate())) {
            throw new NotSerializableException("a join message of " + bytes.length + " bytes was damaged on its way");
        }
        return buffer;
    }

    private static int crc(ByteBuffer body) {
        var crc = new CRC32C();
        crc.update(body);
        return (int) crc.getValue();
    }
}
