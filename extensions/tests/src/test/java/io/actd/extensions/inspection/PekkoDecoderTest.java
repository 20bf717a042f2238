package io.actd.extensions.inspection;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import com.google.protobuf.ByteString;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.DecodedValue;
import io.actd.protocol.extension.PekkoObject;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.zip.GZIPOutputStream;
import org.apache.pekko.persistence.serialization.MessageFormats;
import org.junit.jupiter.api.Test;

/** Large and malformed values. {@code ConsoleIT} covers the values that the real plugins write. */
class PekkoDecoderTest {
    private static final ByteString EVENT_KEY = copyFromUtf8("pekko/journal/cart\0event/0000000000000001");
    private static final int JSON = 31;
    private static final int CBOR = 33;

    private static ByteString write(int events, int serializer, ByteString data) {
        var payload = MessageFormats.PersistentPayload.newBuilder()
                .setSerializerId(serializer)
                .setPayload(org.apache.pekko.protobufv3.internal.ByteString.copyFrom(data.toByteArray()));
        var write = MessageFormats.AtomicWrite.newBuilder();
        for (int i = 1; i <= events; i++) {
            write.addPayloadBuilder().setSequenceNr(i).setPayload(payload);
        }
        return ByteString.copyFrom(write.build().toByteArray());
    }

    private static Optional<DecodedValue> decode(ByteString key, ByteString value, long fromSequenceNr) {
        return new PekkoDecoder(fromSequenceNr, MemoryBudgets.unlimited().reserve()).decode(key, value);
    }

    private static PekkoObject event(int serializer, ByteString data) {
        return decode(EVENT_KEY, write(1, serializer, data), 0).orElseThrow().getPekkoObjects(0);
    }

    private static ByteString cbor(Object value) throws IOException {
        return ByteString.copyFrom(new CBORMapper().writeValueAsBytes(value));
    }

    private static ByteString gzip(ByteString data) throws IOException {
        var compressed = ByteString.newOutput();
        try (var out = new GZIPOutputStream(compressed)) {
            data.writeTo(out);
        }
        return compressed.toByteString();
    }

    @Test
    void writeOfManyEvents_isDecodedFromASequenceNumber() {
        var decoded = decode(EVENT_KEY, write(10_000, JSON, copyFromUtf8("{}")), 5000);
        assertEquals(
                LongStream.range(5000, 5025).boxed().toList(),
                decoded.orElseThrow().getPekkoObjectsList().stream()
                        .map(PekkoObject::getSequenceNr)
                        .toList());
    }

    @Test
    void compressedCborOfAnySerializer_becomesJsonWithExactNumbers() throws IOException {
        var event = event(9001, gzip(cbor(Map.of("id", Long.MAX_VALUE))));
        assertEquals("{\"id\":9223372036854775807}", event.getData().toStringUtf8());
        assertTrue(event.getGzip() && event.getCbor() && !event.getTruncated());
        assertEquals("\"OPEN\"", event(CBOR, cbor("OPEN")).getData().toStringUtf8());
    }

    @Test
    void largeObject_isTruncated() throws IOException {
        var numbers = new Random(1).longs(50_000).boxed().toList();
        var flags = cbor(Collections.nCopies(50_000, false));
        for (var event : List.of(
                event(JSON, gzip(copyFromUtf8("[" + "0,".repeat(1 << 20) + "0]"))),
                event(JSON, gzip(copyFromUtf8(numbers.toString()))),
                event(CBOR, cbor(numbers)),
                event(CBOR, gzip(flags)))) {
            assertTrue(event.getTruncated());
            assertEquals(PekkoDecoder.MAX_DATA_BYTES, event.getData().size());
            assertEquals('[', event.getData().byteAt(0));
        }
        var cutInAString = event(CBOR, cbor(List.of(1, "x".repeat(100_000))));
        assertTrue(cutInAString.getTruncated());
        assertEquals("[1", cutInAString.getData().toStringUtf8());
    }

    @Test
    void dataThatIsNotValidGzipOrCbor_staysAsItIs() throws IOException {
        Object nested = 1;
        for (int i = 0; i < 101; i++) nested = List.of(nested);
        var valid = cbor(Map.of("item", "socks"));
        for (var data : List.of(
                cbor(nested),
                valid.substring(0, 8),
                valid.concat(valid),
                gzip(valid).substring(0, 20))) {
            var event = event(CBOR, data);
            assertEquals(data, event.getData());
            assertFalse(event.getGzip() || event.getCbor() || event.getTruncated());
        }
    }

    @Test
    void malformedValue_hasAProblem() {
        var valid = write(1, JSON, copyFromUtf8("{}"));
        for (int length = 0; length < valid.size(); length++) {
            assertFalse(decode(EVENT_KEY, valid.substring(0, length), 0)
                    .orElseThrow()
                    .getProblem()
                    .isEmpty());
        }
        for (var key : List.of("pekko/state/cart", "pekko/snapshot/cart\0" + "0".repeat(16))) {
            assertEquals(
                    "The value is malformed.",
                    decode(copyFromUtf8(key), ByteString.fromHex("037fffffff"), 0)
                            .orElseThrow()
                            .getProblem());
        }
    }

    @Test
    void chunkedSnapshot_isNotCalledMalformed() {
        var key = copyFromUtf8("pekko/snapshot/cart\0" + "0".repeat(16));
        assertTrue(decode(key, ByteString.fromHex("04"), 0)
                .orElseThrow()
                .getProblem()
                .contains("chunks"));
    }

    @Test
    void valueOfAnotherKey_isNotDecoded() {
        assertEquals(Optional.empty(), decode(copyFromUtf8("config/a"), write(1, JSON, ByteString.EMPTY), 0));
        assertEquals(Optional.empty(), decode(copyFromUtf8("terraform/state/a"), copyFromUtf8("{}"), 0));
    }

    @Test
    void resultsBeyondTheMemoryBudget_areRejected() throws IOException {
        var budget = MemoryBudgets.Budget.REQUESTS;
        var pool = MemoryBudgets.ofHeap(1 << 30).withLimit(budget, 1 << 20).of(budget);
        pool.reserve().resize(1);
        var value = write(25, JSON, gzip(copyFromUtf8(" ".repeat(100_000))));
        var decoder = new PekkoDecoder(0, pool.reserve());
        var failure = assertThrows(RequestException.class, () -> decoder.decode(EVENT_KEY, value));
        assertEquals(EtcdError.TOO_MANY_REQUESTS, failure.error());
    }
}
