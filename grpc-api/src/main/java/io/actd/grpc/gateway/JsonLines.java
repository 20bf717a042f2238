package io.actd.grpc.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.requests.ResponseFormat;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.pekko.util.ByteString;

/** One line of JSON for each message (spec wire.md §8.3). A line is the same whether it is encoded at once or in parts. */
enum JsonLines implements ResponseFormat {
    INSTANCE;

    private static final String LINE_END = "}}\n";

    @Override
    public ByteString message(Message message) {
        return ByteString.fromArrayUnsafe(JsonWriter.result(message));
    }

    @Override
    public ByteString begin(WatchResponse head, int sizeBytes) {
        // The head always has a header, and the events are the last field.
        return message(head).dropRight(LINE_END.length()).concat(ByteString.fromString(",\"events\":["));
    }

    @Override
    public byte[] events(List<Event> events) {
        int bytes = events.stream().mapToInt(Event::getSerializedSize).sum();
        return JsonWriter.toBytes(bytes, out -> {
            for (int i = 0; i < events.size(); i++) {
                if (i > 0) out.writeRaw(',');
                JsonWriter.write(events.get(i), out);
            }
        });
    }

    @Override
    public ByteString separator() {
        return ByteString.fromString(",");
    }

    @Override
    public ByteString end() {
        return ByteString.fromString("]" + LINE_END);
    }

    @Override
    public UnaryOperator<byte[]> transcoder(Descriptor type, int sizeBytes) {
        return JsonTranscoder.inParts(type, sizeBytes);
    }
}
