package io.actd.requests.kv;

import com.google.protobuf.Message;
import io.actd.actors.watch.OutgoingResponse;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseFormat;
import io.actd.requests.ResponseWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * A watch response whose events are in memory. Only its head is encoded for this stream; all streams share the events'
 * encoding, unless that would only be another copy of their values.
 */
record EventsBody(OutgoingResponse.InMemory response) implements ResponseBody {
    /** An event of this size takes little longer to encode than to copy. */
    private static final int LARGE_EVENT_BYTES = 4 << 10;

    @Override
    public Message message() {
        return response.readAll();
    }

    @Override
    public int sizeBytes() {
        return Math.toIntExact(response.sizeBytes());
    }

    @Override
    public List<Encoding> encode(ResponseFormat format) {
        int events = response.events().list().size();
        boolean fitsBuffer = sizeBytes() <= ResponseWriter.BUFFER_BYTES;
        if (events == 0 || (format.isBinary() && fitsBuffer && sizeBytes() / events >= LARGE_EVENT_BYTES)) {
            return format.message(this);
        }
        var parts = new ArrayList<Encoding>(3);
        parts.add(Encoding.of(format.begin(response.head(), sizeBytes())));
        parts.addAll(ResponseWriter.split(response.events().encode(format)));
        parts.addAll(ResponseWriter.split(format.end()));
        return parts;
    }

    @Override
    public boolean isProgressNotification() {
        return response.events().list().isEmpty()
                && !response.head().getCreated()
                && !response.head().getCanceled();
    }
}
