package io.actd.extensions.registry.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.extensions.registry.client.Tenants;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.naming.InstanceValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;

/** A zone with its responder. A record is written as its key, a space and its value. */
final class SampleZone {
    static final List<String> RECORDS = List.of(
            "web/a " + InstanceValue.format("10.0.0.7:80", Map.of("a", "b")),
            "web/b " + InstanceValue.format("[2001:db8::1]:80", Map.of("a", "b")),
            "prod/db/a " + InstanceValue.format("db.example.com:5432", Map.of("a", "b")),
            "/test/z/alias {\"host\":\"web.z.test\",\"ttl\":30}",
            "/test/z/web/c"
                    + " {\"host\":\"10.0.0.8\",\"port\":80,\"priority\":1,\"weight\":2,\"mail\":true,\"targetstrip\":1}",
            "/test/z/web/d {\"text\":\"" + "a".repeat(500) + "\"}");

    private static final Name ORIGIN = Name.fromConstantString("z.test.");
    private static final int MAX_UDP_BYTES = 1232;

    final RecordParser parser = new RecordParser(ORIGIN, 5);
    final Zone zone = new Zone(ORIGIN, parser.apex("10.9.9.9"));
    private final Responder responder = new Responder(
            ORIGIN,
            MAX_UDP_BYTES,
            new HostResolver(List.of(), Duration.ZERO, Runnable::run, Clock.system()),
            () -> zone,
            new DnsMeters(new MetricRegistry()));

    SampleZone() {
        for (var record : RECORDS) publish(record, parse(record));
    }

    /** A key with a leading slash is in CoreDNS's format, and one without a value is the state of a check. */
    List<Zone.Owner> parse(String record) {
        var parts = record.split(" ", 2);
        var path = ByteString.copyFrom(parts[0], StandardCharsets.ISO_8859_1).toStringUtf8();
        if (parts.length == 1) return parser.checkState(path);
        var value = ByteString.copyFrom(parts[1], StandardCharsets.ISO_8859_1);
        return path.startsWith("/") ? parser.coreDns(path.substring(1), value, false) : parser.instance(path, value);
    }

    void publish(String key, List<Zone.Owner> owners) {
        zone.apply(List.of(new Zone.Change(Tenants.NONE, ByteString.copyFromUtf8(key), 1, owners)), Long.MAX_VALUE);
    }

    /** Returns the response over UDP, which must be well-formed and fit, or null if the packet is dropped. */
    Message ask(byte[] packet) throws IOException {
        var sent = new ArrayList<byte[]>();
        boolean responds = responder.respond(packet, true, sent::add);
        assertEquals(responds ? 1 : 0, sent.size());
        if (!responds) return null;
        var response = new Message(sent.getFirst());
        assertEquals(ByteBuffer.wrap(packet).getChar(), response.getHeader().getID());
        assertTrue(response.getHeader().getFlag(Flags.QR));
        assertFalse(response.getHeader().getFlag(Flags.RA));
        assertTrue(sent.getFirst().length <= (response.getOPT() == null ? 512 : MAX_UDP_BYTES));
        return response;
    }
}
