package io.actd.extensions.registry.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.actd.fuzzing.FuzzTarget;
import java.io.IOException;
import java.util.List;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/** An input is a record of {@link SampleZone}. Whatever it publishes must be served, and must go with its key. */
class DnsRecordFuzzTest extends FuzzTarget {
    private final SampleZone sample = new SampleZone();

    @Override
    protected List<byte[]> seeds() {
        return SampleZone.RECORDS.stream().map(record -> bytes(record)).toList();
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        List<Zone.Owner> owners;
        try {
            owners = sample.parse(text(input));
        } catch (IllegalArgumentException invalid) {
            assertNotNull(invalid.getMessage());
            return false;
        }
        long bytes = sample.zone.bytes();
        sample.publish("input", owners);
        try {
            for (var owner : owners) {
                for (var record : owner.records()) {
                    var query = Message.newQuery(Record.newRecord(owner.name(), record.type(), DClass.IN));
                    assertEquals(Rcode.NOERROR, sample.ask(query.toWire()).getRcode());
                }
                sample.ask(Message.newQuery(Record.newRecord(owner.name(), Type.A, DClass.IN))
                        .toWire()); // follows aliases
            }
        } finally {
            sample.publish("input", List.of());
        }
        assertEquals(bytes, sample.zone.bytes());
        return true;
    }
}
