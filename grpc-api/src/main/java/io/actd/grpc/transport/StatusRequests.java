package io.actd.grpc.transport;

import io.actd.protocol.StatusPreface;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.regex.Pattern;

/**
 * Recognizes what a port serves while {@link ListenEndpoint#statusOnly} holds: {@code actdctl doctor}, {@code actdctl cluster status}
 * and the console's overview. Everything else is closed without a response, so that clients try another member.
 */
final class StatusRequests {
    private static final Pattern PATHS = Pattern.compile("/ui(/(lib/)?[\\w.-]*)?"
            + "|/v3/actd/(status|diagnose|status-authenticate)"
            + "|/actdpb\\.Extension/(ClusterStatus|Diagnose|StatusAuthenticate)");
    private static final int FRAME_OFFSET =
            Http2CodecUtil.connectionPrefaceBuf().readableBytes();
    private static final int SETTINGS_OFFSET = FRAME_OFFSET + Http2CodecUtil.FRAME_HEADER_LENGTH;
    private static final int MAX_SETTINGS_BYTES = 16 * Http2CodecUtil.SETTING_ENTRY_LENGTH;

    enum Preface {
        INCOMPLETE,
        STATUS,
        OTHER
    }

    private StatusRequests() {}

    /** A browser is redirected from {@code /} to the console. A load balancer would take any response there as a sign of health. */
    static boolean includes(RequestHead request) {
        return PATHS.matcher(request.path()).matches()
                || (request.path().equals("/")
                        && String.valueOf(request.field("accept")).contains("text/html"));
    }

    /** Looks for the {@link StatusPreface} in the first bytes of an HTTP/2 connection, and consumes nothing. */
    static Preface preface(ByteBuf received) {
        var bytes = received.slice();
        if (bytes.readableBytes() < SETTINGS_OFFSET) return Preface.INCOMPLETE;
        int length = bytes.skipBytes(FRAME_OFFSET).readUnsignedMedium();
        if (bytes.readByte() != Http2FrameTypes.SETTINGS || length > MAX_SETTINGS_BYTES) return Preface.OTHER;
        if (bytes.readerIndex(SETTINGS_OFFSET).readableBytes() < length) return Preface.INCOMPLETE;
        for (int i = 0; i < length / Http2CodecUtil.SETTING_ENTRY_LENGTH; i++) {
            char setting = bytes.readChar();
            int value = bytes.readInt();
            if (setting == Http2CodecUtil.SETTINGS_MAX_HEADER_LIST_SIZE && value == StatusPreface.MAX_HEADER_LIST_BYTES)
                return Preface.STATUS;
        }
        return Preface.OTHER;
    }
}
