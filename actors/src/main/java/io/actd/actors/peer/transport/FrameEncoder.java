package io.actd.actors.peer.transport;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.MessageToByteEncoder;
import java.io.IOException;
import java.util.zip.CRC32C;

/** Writes a protobuf message as one frame: the length of the rest (4 bytes), the message, and its CRC-32C (4 bytes). */
final class FrameEncoder extends MessageToByteEncoder<MessageLite> {
    FrameEncoder() {
        super(MessageLite.class);
    }

    @Override
    protected ByteBuf allocateBuffer(ChannelHandlerContext context, MessageLite message, boolean preferDirect) {
        return context.alloc().ioBuffer(message.getSerializedSize() + 2 * Integer.BYTES);
    }

    @Override
    protected void encode(ChannelHandlerContext context, MessageLite message, ByteBuf out) throws IOException {
        int size = message.getSerializedSize();
        int start = out.writeInt(size + Integer.BYTES).writerIndex();
        var body = CodedOutputStream.newInstance(out.nioBuffer(start, size));
        message.writeTo(body);
        body.flush();
        out.writerIndex(start + size).writeInt(checksum(out.slice(start, size)));
    }

    static int checksum(ByteBuf bytes) {
        var crc = new CRC32C();
        crc.update(bytes.nioBuffer());
        return (int) crc.getValue();
    }
}
