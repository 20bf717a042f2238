package io.actd.extensions.plainhttp;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.requests.RpcException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Turns the chunks of a RangeStream into the lines of a list. For one response, and one thread at a time. */
final class Listing {
    private final PlainRequest request;
    private final boolean keysOnly;
    private final ByteString separator;
    private long remaining;

    /** The name in the previous line, of this page or the one before; empty at the start. */
    private ByteString last;

    /** Throws {@link RpcException} for malformed parameters. */
    Listing(PlainRequest request) {
        this.request = request;
        this.keysOnly = request.flag("keys");
        this.separator = request.bytes("separator");
        long limit = request.number("limit");
        this.remaining = limit == 0 ? Long.MAX_VALUE : limit;
        var after = request.bytes("after");
        if (!after.isEmpty() && !after.startsWith(request.key()))
            throw PlainRequest.invalid("after must begin with the prefix that is listed");
        this.last = nameOf(after);
    }

    /** The range to read. The member must have reached the revision. */
    RangeRequest range(long revision) {
        return RangeRequest.newBuilder()
                .setKey(start())
                .setRangeEnd(request.rangeEnd())
                .setRevision(revision)
                .setSerializable(true)
                .setKeysOnly(keysOnly)
                .setLimit(separator.isEmpty() ? request.number("limit") : 0)
                .build();
    }

    /** Skips the rest of a folder, unless that could leave the prefix. */
    private ByteString start() {
        if (last.isEmpty()) return request.rangeStart();
        boolean skips = folderLength(last) > 0 && last.byteAt(last.size() - 1) != -1;
        return skips ? KeyRange.ofPrefix(last).end() : last.concat(PlainRequest.ZERO);
    }

    boolean isFull() {
        return remaining == 0;
    }

    byte[] lines(RangeResponse chunk) {
        var out = new ByteArrayOutputStream();
        for (var keyValue : chunk.getKvsList()) {
            var name = nameOf(keyValue.getKey());
            if (isFull() || name.equals(last)) continue;
            last = name;
            remaining--;
            if (keysOnly) out.writeBytes(PercentEncoding.encode(name).getBytes(StandardCharsets.US_ASCII));
            else KeyValueJson.write(keyValue, out);
            out.write('\n');
        }
        return out.toByteArray();
    }

    /** The folder of the key, or the key itself if it has none. */
    private ByteString nameOf(ByteString key) {
        int length = folderLength(key);
        return length == 0 ? key : key.substring(0, length);
    }

    /** The length of the key up to and including the first separator after the prefix; 0 if there is none. */
    private int folderLength(ByteString key) {
        if (separator.isEmpty() || key.isEmpty()) return 0;
        int prefix = request.key().size();
        int at = Bytes.indexOf(key.substring(prefix).toByteArray(), separator.toByteArray());
        return at < 0 ? 0 : prefix + at + separator.size();
    }
}
