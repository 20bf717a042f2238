package io.actd.extensions.registry.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.actd.fuzzing.FuzzTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** An input is a UDP packet. */
class DnsQueryFuzzTest extends FuzzTarget {
    private final SampleZone zone = new SampleZone();

    @Override
    protected List<byte[]> seeds() {
        var seeds = new ArrayList<byte[]>();
        for (var name : List.of("z.test", "web.z.test", "_web._tcp.z.test", "alias.z.test", "db.prod.z.test")) {
            for (int type : List.of(Type.A, Type.SRV, Type.TXT)) {
                var query = Messages.question(name, type);
                query.getHeader().setID(1);
                if (type == Type.SRV) query.addRecord(new OPTRecord(1232, 0, 0), Section.ADDITIONAL);
                seeds.add(query.toWire());
            }
        }
        return seeds;
    }

    @Override
    protected boolean accepts(byte[] input) throws IOException {
        var response = zone.ask(input);
        if (response == null) return false;
        assertNotEquals(Rcode.SERVFAIL, response.getRcode());
        if (response.getRcode() != Rcode.NOERROR) return false;
        assertEquals(new Message(input).getQuestion(), response.getQuestion());
        return true;
    }
}
