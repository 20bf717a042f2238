package io.actd.grpc.gateway;

import com.google.common.primitives.Bytes;
import com.google.protobuf.Descriptors.Descriptor;
import io.actd.persistence.mvcc.read.Encoding;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.requests.ResponseBody;
import io.actd.requests.ResponseFormat;
import io.actd.requests.ResponseWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * One line of JSON for each message (spec wire.md §8.3). A line is the same whether it is encoded at once or in parts.
 */
enum JsonLines implements ResponseFormat {
    INSTANCE;

    private static final byte[] RESULT_END = ascii("}}\n");
    private static final byte[] EVENTS_START = ascii(",\"events\":[");
    private static final byte[] EVENTS_END = ascii("]}}\n");
    private static final byte[] SEPARATOR = ascii(",");

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns true, because clients such as etcd3gw 2.7.0 parse each chunk on its own (etcd#11372). */
    @Override
    public boolean needsChunkPerMessage() {
        return true;
    }

    @Override
    public boolean isBinary() {
        return false;
    }

    @Override
    public List<Encoding> message(ResponseBody message) {
        return ResponseWriter.split(JsonWriter.result(message.message()));
    }

    /**
     * Encodes a watch response up to the opening bracket of its events. The head always has a header, and the events
     * are the last field.
     */
    @Override
    public byte[] begin(WatchResponse head, int sizeBytes) {
        var line = JsonWriter.result(head);
        return Bytes.concat(Arrays.copyOf(line, line.length - RESULT_END.length), EVENTS_START);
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
    public byte[] separator() {
        return SEPARATOR;
    }

    @Override
    public byte[] end() {
        return EVENTS_END;
    }

    @Override
    public UnaryOperator<Encoding> transcoder(Descriptor type, int sizeBytes) {
        var toJson = JsonTranscoder.inParts(type, sizeBytes);
        return chunk -> Encoding.of(toJson.apply(chunk.toByteArray()));
    }
}
