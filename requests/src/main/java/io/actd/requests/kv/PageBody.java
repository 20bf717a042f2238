package io.actd.requests.kv;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.requests.ResponseBody;
import io.actd.statemachine.range.RangePages;
import java.util.List;

/** One response of a RangeStream. It is decoded only for a transport that does not send protobuf. */
record PageBody(RangePages.Page page) implements ResponseBody {
    private static final int FIELD = RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER;

    @Override
    public Message message() {
        return RangeStreamResponse.newBuilder().setRangeResponse(page.decode()).build();
    }

    @Override
    public int sizeBytes() {
        return CodedOutputStream.computeUInt32Size(FIELD, page.sizeBytes()) + page.sizeBytes();
    }

    @Override
    public Encoding encoding() {
        var prefix = Encoding.of(sizeBytes() - page.sizeBytes(), out -> {
            out.writeTag(FIELD, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt32NoTag(page.sizeBytes());
        });
        return Encoding.concat(List.of(prefix, page.encoding()));
    }
}
