package io.actd.actors.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.fuzzing.FuzzTarget;
import io.actd.fuzzing.MessageGenerator;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.TooLongFrameException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/** An input is received as the bytes of a connection, and as the message in a valid frame. */
class PeerFrameFuzzTest extends FuzzTarget {
    private static final int BUDGET_BYTES = 1 << 20;

    @Override
    protected List<byte[]> seeds() {
        var seeds = new ArrayList<byte[]>();
        for (byte body = 0; body < Envelope.BodyCase.values().length - 1; body++) {
            var envelope = ((Envelope) MessageGenerator.generate(Envelope.getDefaultInstance(), body)).toBuilder();
            if (envelope.hasAlive()) envelope.getAliveBuilder().setVersion(ServerVersion.CURRENT.toString());
            if (envelope.hasInstallSnapshot()) {
                envelope.getInstallSnapshotBuilder().setLearners(0, 1);
            }
            if (envelope.hasSnapshotChunk()) {
                envelope.getSnapshotChunkBuilder().getMetadataBuilder().setLearners(0, 1);
            }
            seeds.add(MessageCodec.encode(MessageCodec.decode(envelope.build(), 1, 2))
                    .toByteArray());
        }
        seeds.add(MessageGenerator.generate(ClusterInfoResponse.getDefaultInstance())
                .toByteArray());
        return seeds;
    }

    @Override
    protected boolean accepts(byte[] input) {
        receive(Unpooled.copiedBuffer(input));
        var frame = Unpooled.buffer()
                .writeInt(input.length + Integer.BYTES)
                .writeBytes(input)
                .writeInt(FrameEncoder.checksum(Unpooled.wrappedBuffer(input)));
        assertEquals(List.of(ByteString.copyFrom(input)), receive(frame));
        return isPeerMessage(input) | isClusterInfo(input);
    }

    private static List<ByteString> receive(ByteBuf bytes) {
        var budget = new Semaphore(BUDGET_BYTES);
        var decoder = new FrameDecoder();
        decoder.budget(budget);
        var channel = new EmbeddedChannel(decoder, new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                if (!(cause instanceof CorruptedFrameException || cause instanceof TooLongFrameException)) {
                    context.fireExceptionCaught(cause);
                }
            }
        });
        channel.writeInbound(bytes);
        channel.finish();
        assertEquals(BUDGET_BYTES, budget.availablePermits());
        var messages = new ArrayList<ByteString>();
        for (ByteBuf frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
            messages.add(ByteString.copyFrom(frame.nioBuffer()));
            frame.release();
        }
        return messages;
    }

    private static boolean isPeerMessage(byte[] input) {
        PeerMessage message;
        try {
            message = MessageCodec.decode(MessageCodec.parse(ByteBuffer.wrap(input)), 1, 2);
        } catch (InvalidProtocolBufferException | IllegalArgumentException rejected) {
            return false;
        }
        var encoded = MessageCodec.encode(message);
        assertEquals(encoded, MessageCodec.encode(MessageCodec.decode(encoded, 1, 2)));
        return true;
    }

    private static boolean isClusterInfo(byte[] input) {
        try {
            var response = ClusterInfoResponse.parseFrom(input);
            var cluster = ClusterDescription.of(response);
            assertEquals(cluster, ClusterDescription.of(cluster.toResponse().build()));
            return response.hasIncarnation() || response.hasBootstrapping();
        } catch (InvalidProtocolBufferException rejected) {
            return false;
        }
    }
}
