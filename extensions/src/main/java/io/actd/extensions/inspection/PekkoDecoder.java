package io.actd.extensions.inspection;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.google.common.io.ByteStreams;
import com.google.common.io.LittleEndianDataInputStream;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.GzipInput;
import io.actd.protocol.PluginKeys;
import io.actd.protocol.extension.DecodedValue;
import io.actd.protocol.extension.PekkoObject;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Decodes the events, snapshots and durable states that the module {@code actd-pekko-persistence} stores. It never
 * loads a class of the application. Values are untrusted, so only the first {@link #MAX_DATA_BYTES} of an object are
 * decompressed and converted. Not thread-safe.
 */
final class PekkoDecoder {
    static final int MAX_DATA_BYTES = 64 << 10;
    static final int MAX_EVENTS = 25;
    private static final int MAX_MANIFEST_BYTES = 1024;
    private static final int MAX_DEPTH = 100;

    /** Results are reserved in whole steps, so that ordinary values never wait for memory. */
    private static final int STEP_BYTES = 256 << 10;

    /** The ID of the serializer {@code jackson-cbor} in the reference.conf of pekko-serialization-jackson. */
    private static final int JACKSON_CBOR = 33;

    /** It must not close the brackets of a truncated object, which would then look complete. */
    private static final JsonFactory JSON =
            JsonFactory.builder().disable(StreamWriteFeature.AUTO_CLOSE_CONTENT).build();

    private static final ByteString GZIP_MAGIC = ByteString.fromHex("1f8b");
    private static final Pattern EVENT_KEY =
            Pattern.compile(PluginKeys.SEPARATOR + PluginKeys.EVENT + PluginKeys.NUMBER_PATTERN + "\\z");
    private static final Pattern SNAPSHOT_KEY =
            Pattern.compile(PluginKeys.SEPARATOR + PluginKeys.NUMBER_PATTERN + "\\z");

    /** The format version of a value that refers to chunks. */
    private static final byte CHUNKED_SNAPSHOT = 4;

    // The tags of PersistentMessage and PersistentPayload in Pekko's MessageFormats.proto: number << 3 | wire type.
    private static final int WRITE_EVENT = 1 << 3 | 2;
    private static final int EVENT_PAYLOAD = 1 << 3 | 2;
    private static final int EVENT_SEQUENCE_NR = 2 << 3;
    private static final int EVENT_TIMESTAMP = 14 << 3;
    private static final int PAYLOAD_SERIALIZER_ID = 1 << 3;
    private static final int PAYLOAD_BYTES = 2 << 3 | 2;
    private static final int PAYLOAD_MANIFEST = 3 << 3 | 2;

    private final long fromSequenceNr;
    private final MemoryBudgets.Reservation memory;
    private long workBytes;

    /**
     * Creates a decoder that charges its work to {@code memory}.
     *
     * @param fromSequenceNr events with a lower sequence number are left out
     */
    PekkoDecoder(long fromSequenceNr, MemoryBudgets.Reservation memory) {
        this.fromSequenceNr = fromSequenceNr;
        this.memory = memory;
    }

    /** Returns the bytes that all values so far have produced, which is also a measure of the time. */
    long workBytes() {
        return workBytes;
    }

    /**
     * Returns the objects of a value, or a problem if it is malformed; empty if the key is not that of such a value.
     *
     * @throws io.actd.protocol.RequestException if the reservation cannot grow now
     */
    Optional<DecodedValue> decode(ByteString key, ByteString value) {
        var name = key.toString(StandardCharsets.ISO_8859_1);
        var decoded = DecodedValue.newBuilder();
        try {
            if (name.contains(PluginKeys.JOURNAL) && EVENT_KEY.matcher(name).find()) {
                addEvents(value, decoded);
            } else if (name.contains(PluginKeys.SNAPSHOT)
                    && SNAPSHOT_KEY.matcher(name).find()) {
                if (!value.isEmpty() && value.byteAt(0) == CHUNKED_SNAPSHOT) {
                    decoded.setProblem("The snapshot is stored in chunks, and is too large to show.");
                } else {
                    decoded.addPekkoObjects(readable(snapshot(payload(value))));
                }
            } else if (name.contains(PluginKeys.STATE) && !value.isEmpty() && isPayloadVersion(value.byteAt(0))) {
                decoded.addPekkoObjects(readable(payload(value)));
            } else {
                return Optional.empty();
            }
        } catch (IOException e) {
            decoded.setProblem("The value is malformed.");
        }
        return Optional.of(decoded.build());
    }

    /** Reads an {@code AtomicWrite} in the format of Pekko's {@code MessageSerializer}. */
    private void addEvents(ByteString value, DecodedValue.Builder decoded) throws IOException {
        var in = fieldsOf(value);
        if (in.isAtEnd()) throw new EOFException();
        while (!in.isAtEnd() && decoded.getPekkoObjectsCount() < MAX_EVENTS) {
            if (in.readTag() != WRITE_EVENT) throw new IOException("not an event");
            var event = event(in.readBytes());
            if (event.getSequenceNr() >= fromSequenceNr) decoded.addPekkoObjects(readable(event));
        }
    }

    private static PekkoObject.Builder event(ByteString message) throws IOException {
        var event = PekkoObject.newBuilder();
        var payload = ByteString.EMPTY;
        for (var in = fieldsOf(message); !in.isAtEnd(); ) {
            int tag = in.readTag();
            switch (tag) {
                case EVENT_PAYLOAD -> payload = in.readBytes();
                case EVENT_SEQUENCE_NR -> event.setSequenceNr(in.readInt64());
                case EVENT_TIMESTAMP -> event.setUnixMillis(in.readSInt64());
                default -> in.skipField(tag);
            }
        }
        for (var in = fieldsOf(payload); !in.isAtEnd(); ) {
            int tag = in.readTag();
            switch (tag) {
                case PAYLOAD_SERIALIZER_ID -> event.setSerializerId(in.readInt32());
                case PAYLOAD_BYTES -> event.setData(in.readBytes());
                case PAYLOAD_MANIFEST -> event.setManifest(manifest(in.readBytes()));
                default -> in.skipField(tag);
            }
        }
        return event;
    }

    private static CodedInputStream fieldsOf(ByteString message) {
        var in = message.newCodedInput();
        in.enableAliasing(true);
        return in;
    }

    private static boolean isPayloadVersion(byte version) {
        return version >= 1 && version <= 3;
    }

    /** Reads what {@code io.actd.pekko.persistence.Payload} writes. */
    private static PekkoObject.Builder payload(ByteString value) throws IOException {
        var in = new DataInputStream(value.newInput());
        byte version = in.readByte();
        if (!isPayloadVersion(version)) throw new IOException("an unknown format");
        if (version == 3) in.skipNBytes(in.readInt()); // the metadata of a snapshot
        if (version >= 2) in.skipNBytes(2 * Long.BYTES); // the revision and the writer
        var object = PekkoObject.newBuilder().setUnixMillis(in.readLong());
        in.skipNBytes(in.readUnsignedShort()); // the tag
        return object.setSerializerId(in.readInt())
                .setManifest(manifest(ByteString.copyFromUtf8(in.readUTF())))
                .setData(value.substring(value.size() - in.available()));
    }

    /**
     * Removes the header that Pekko's {@code SnapshotSerializer} writes: its length, the ID of a serializer, and a
     * manifest.
     */
    private static PekkoObject.Builder snapshot(PekkoObject.Builder wrapped) throws IOException {
        var data = wrapped.getData();
        var in = new LittleEndianDataInputStream(data.newInput());
        long headerEnd = Integer.BYTES + (long) in.readInt();
        if (headerEnd < 2 * Integer.BYTES || headerEnd > data.size()) throw new EOFException();
        return wrapped.setSerializerId(in.readInt())
                .setManifest(manifest(data.substring(2 * Integer.BYTES, (int) headerEnd)))
                .setData(data.substring((int) headerEnd));
    }

    private static String manifest(ByteString bytes) {
        return start(bytes, MAX_MANIFEST_BYTES).toStringUtf8();
    }

    private static ByteString start(ByteString bytes, int length) {
        return bytes.substring(0, Math.min(bytes.size(), length));
    }

    /** Decompresses and converts the data. Data that only looks like gzip or CBOR stays as it is. */
    private PekkoObject readable(PekkoObject.Builder object) {
        setData(object, object.getData());
        if (object.getData().startsWith(GZIP_MAGIC)) decompress(object);
        if (mayBeCbor(object)) convertCbor(object);
        workBytes += object.getManifestBytes().size() + object.getData().size();
        EtcdError.TOO_MANY_REQUESTS.throwIf(
                workBytes >= STEP_BYTES && !memory.tryGrowTo(workBytes - workBytes % STEP_BYTES));
        return object.build();
    }

    private static void setData(PekkoObject.Builder object, ByteString data) {
        if (data.size() > MAX_DATA_BYTES) object.setTruncated(true);
        object.setData(ByteString.copyFrom(start(data, MAX_DATA_BYTES).asReadOnlyByteBuffer()));
    }

    private void decompress(PekkoObject.Builder object) {
        var data = ByteString.newOutput();
        try (var in = new GzipInput(object.getData().newInput())) {
            ByteStreams.limit(in, MAX_DATA_BYTES + 1).transferTo(data);
        } catch (IOException e) {
            if (!object.getTruncated() || !(e instanceof EOFException)) return;
        } finally {
            workBytes += data.size();
        }
        setData(object.setGzip(true), data.toByteString());
    }

    /**
     * Returns whether to try to read the data as CBOR. An application can give Jackson another serializer ID, so
     * anything that begins with a map or an array is tried too.
     */
    private static boolean mayBeCbor(PekkoObject.Builder object) {
        var data = object.getData();
        return !data.isEmpty() && (object.getSerializerId() == JACKSON_CBOR || (data.byteAt(0) & 0xc0) == 0x80);
    }

    private void convertCbor(PekkoObject.Builder object) {
        // A shared factory would retain the field names of untrusted values.
        var cbor = CBORFactory.builder()
                .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxNestingDepth(MAX_DEPTH)
                        .build())
                .build();
        var json = ByteString.newOutput();
        try (var parser = cbor.createParser(object.getData().toByteArray());
                var generator = JSON.createGenerator(json)) {
            do {
                if (parser.nextToken() == null) throw new EOFException();
                generator.copyCurrentEventExact(parser);
            } while (!parser.getParsingContext().inRoot() && json.size() <= MAX_DATA_BYTES);
            if (json.size() <= MAX_DATA_BYTES && parser.nextToken() != null) return;
        } catch (IOException | RuntimeException e) {
            // The beginning of a valid object ends too early. Jackson has no single exception for that.
            if (!object.getTruncated() || object.getSerializerId() != JACKSON_CBOR || json.size() == 0) return;
        } finally {
            workBytes += json.size();
        }
        setData(object.setCbor(true), json.toByteString());
    }
}
