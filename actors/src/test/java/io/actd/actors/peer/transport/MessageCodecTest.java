package io.actd.actors.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.MessageLite;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CorruptedFrameException;
import io.netty.handler.codec.TooLongFrameException;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MessageCodecTest {
    static byte[] frame(MessageLite message) {
        var channel = new EmbeddedChannel(new FrameEncoder());
        channel.writeOutbound(message);
        ByteBuf frame = channel.readOutbound();
        var bytes = ByteBufUtil.getBytes(frame);
        frame.release();
        return bytes;
    }

    @Test
    void messageOfEveryType_survivesTheWire() throws Exception {
        var types = EnumSet.of(Envelope.BodyCase.BODY_NOT_SET); // it is never sent
        var channel = new EmbeddedChannel(new FrameDecoder());
        for (var message : SampleMessages.all().toList()) {
            channel.writeInbound(Unpooled.wrappedBuffer(frame(MessageCodec.encode(message))));
            var envelope = Envelope.parseFrom(channel.<ByteBuf>readInbound().nioBuffer());
            assertEquals(message, MessageCodec.decode(envelope, 1, 2));
            types.add(envelope.getBodyCase());
        }
        assertEquals(EnumSet.allOf(Envelope.BodyCase.class), types);
    }

    @Test
    void changedBit_failsTheChecksum() {
        var frame = frame(MessageCodec.encode(new PeerMessage.Raft(SampleMessages.append(80, "put a", "add"))));
        for (int i = Integer.BYTES; i < frame.length; i++) {
            var corrupt = frame.clone();
            corrupt[i] ^= (byte) (1 << i % 8);
            var channel = new EmbeddedChannel(new FrameDecoder());
            assertThrows(CorruptedFrameException.class, () -> channel.writeInbound(Unpooled.wrappedBuffer(corrupt)));
        }
    }

    @Test
    void longFrame_holdsTheBudgetUntilItIsCompleteOrClosed() {
        var frame = frame(MessageCodec.encode(SampleMessages.hugeAppend(600_000)));
        var budget = new Semaphore(1_000_000);
        var channels = Stream.generate(FrameDecoder::new)
                .limit(3)
                .map(decoder -> {
                    decoder.budget(budget);
                    return new EmbeddedChannel(decoder);
                })
                .toList();
        channels.get(0).writeInbound(Unpooled.copiedBuffer(frame, 0, 100));
        assertThrows(
                TooLongFrameException.class, () -> channels.get(1).writeInbound(Unpooled.copiedBuffer(frame, 0, 100)));
        assertTrue(channels.get(0).writeInbound(Unpooled.copiedBuffer(frame, 100, frame.length - 100)));
        channels.get(2).writeInbound(Unpooled.copiedBuffer(frame, 0, 100));
        channels.get(2).close();
        assertEquals(1_000_000, budget.availablePermits());
    }

    /** Members of different versions rely on these bytes. */
    @Test
    void frame_isLengthMessageAndChecksum() {
        assertEquals(
                "0000000a" + "080732020850" + "9d22a780",
                HexFormat.of().formatHex(frame(MessageCodec.encode(SampleMessages.heartbeat(1, 2, 80)))));
    }

    @Test
    void longestCommand_fitsIntoAFrame() {
        var append = SampleMessages.appendOf(PeerMessage.MAX_COMMAND_BYTES >> 20, 1 << 20);
        assertTrue(MessageCodec.encode(append).getSerializedSize() <= FrameDecoder.MAX_MESSAGE_BYTES);
    }
}
