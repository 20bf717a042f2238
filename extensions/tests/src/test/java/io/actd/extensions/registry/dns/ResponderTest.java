package io.actd.extensions.registry.dns;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.actd.extensions.registry.dns.Messages.answers;
import static io.actd.extensions.registry.dns.Messages.question;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.registry.client.Tenants;
import io.actd.extensions.registry.dns.Zone.Change;
import io.actd.extensions.registry.dns.Zone.Owner;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.Type;

/** From keys and query packets to responses, without a store or sockets. */
class ResponderTest {
    private static final Name ORIGIN = Name.fromConstantString("z.test.");

    private final RecordParser parser = new RecordParser(ORIGIN, 5);
    private final Zone zone = new Zone(ORIGIN, parser.apex("10.9.9.9"));
    private final HostResolver hosts = new HostResolver(List.of(), Duration.ZERO, Runnable::run, Clock.system());
    private final Responder responder =
            new Responder(ORIGIN, 1232, hosts, () -> zone, new DnsMeters(new MetricRegistry()));

    private byte @Nullable [] respond(byte[] packet, boolean udp) {
        var response = new CompletableFuture<byte[]>();
        return responder.respond(packet, udp, response::complete) ? response.join() : null;
    }

    private void publish(String key, List<Owner> owners) {
        zone.apply(List.of(new Change(Tenants.NONE, copyFromUtf8(key), 1, owners)), Long.MAX_VALUE);
    }

    private void register(String service, String... addresses) {
        for (var address : addresses) {
            var key = service + "/" + address;
            publish(key, parser.instance(key, copyFromUtf8("{\"Addr\":\"" + address + "\",\"Metadata\":{\"a\":[1]}}")));
        }
    }

    private void coreDns(String path, String value, boolean leased) {
        publish(path, parser.coreDns(path, copyFromUtf8(value.replace('\'', '"')), leased));
    }

    private Message send(Message query, boolean udp) throws IOException {
        return new Message(Objects.requireNonNull(respond(query.toWire(), udp)));
    }

    private Message ask(String name, int type) throws IOException {
        return send(question(name, type), true);
    }

    private static Message withEdns(Message query, int payloadBytes, int version) {
        query.addRecord(new OPTRecord(payloadBytes, 0, version), Section.ADDITIONAL);
        return query;
    }

    private static List<String> section(Message response, int section) {
        return response.getSection(section).stream()
                .map(record -> record.toString().replaceAll("\\s+", " "))
                .sorted()
                .toList();
    }

    @Test
    void instances_haveOnlyTheRecordsOfTheTypeAskedFor() throws IOException {
        register("web", "10.0.0.7:80", "10.0.0.7:81", "[2001:db8::1]:80", "10.0.0.8");

        assertEquals(List.of("10.0.0.7", "10.0.0.8"), answers(ask("web.z.test", Type.A)));
        assertEquals(List.of("2001:db8:0:0:0:0:0:1"), answers(ask("web.z.test", Type.AAAA)));
        assertEquals(3, answers(ask("web.z.test", Type.SRV)).size());
        assertEquals(List.of("\"RFC8482\" \"\""), answers(ask("web.z.test", Type.ANY)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"web.z.test", "_web._tcp.z.test"})
    void srvQuery_hasTargetsThatResolve(String name) throws IOException {
        register("web", "10.0.0.7:80", "10.0.0.7:81", "db.example.com:82");

        var response = ask(name, Type.SRV);

        assertEquals(
                List.of("10 1 80 0a000007.addr.z.test.", "10 1 81 0a000007.addr.z.test.", "10 1 82 db.example.com."),
                answers(response));
        assertEquals(List.of("0a000007.addr.z.test. 5 IN A 10.0.0.7"), section(response, Section.ADDITIONAL));
        assertEquals(List.of("10.0.0.7"), answers(ask("0a000007.addr.z.test", Type.A)));
    }

    @Test
    void mixedCase_isIgnoredAndRepeated() throws IOException {
        register("Web", "10.0.0.7:80");

        var response = ask("wEB.Z.teSt", Type.A);

        assertEquals(List.of("wEB.Z.teSt. 5 IN A 10.0.0.7"), section(response, Section.ANSWER));
        assertEquals("qr aa rd ", response.getHeader().printFlags());
    }

    @ParameterizedTest
    @CsvSource({
        "web.prod.z.test, AAAA, NOERROR",
        "web.prod.z.test, TXT, NOERROR",
        "prod.z.test, A, NOERROR",
        "addr.z.test, A, NOERROR",
        "_tcp.prod.z.test, A, NOERROR",
        "_web._tcp.prod.z.test, A, NOERROR",
        "critical.z.test, A, NOERROR",
        "z.test, A, NOERROR",
        "web.z.test, A, NXDOMAIN",
        "x.web.prod.z.test, A, NXDOMAIN",
        "_db._tcp.z.test, SRV, NXDOMAIN",
        "0a000008.addr.z.test, A, NXDOMAIN"
    })
    void nameWithoutRecordsOfTheType_isNoDataIfItExists(String name, String type, String rcode) throws IOException {
        register("prod/web", "10.0.0.7:80");
        publish("state", parser.checkState("critical/10.0.0.8:80"));

        var response = ask(name, Type.value(type));

        assertEquals(rcode, Rcode.string(response.getRcode()));
        assertEquals(List.of(), answers(response));
        assertEquals(
                List.of("z.test. 5 IN SOA 0a090909.addr.z.test. hostmaster.z.test. 1 3600 600 86400 5"),
                section(response, Section.AUTHORITY));
    }

    @Test
    void apex_hasANameServerWithAnAddress() throws IOException {
        var response = ask("z.test", Type.NS);

        assertEquals(List.of("0a090909.addr.z.test."), answers(response));
        assertEquals(List.of("0a090909.addr.z.test. 5 IN A 10.9.9.9"), section(response, Section.ADDITIONAL));
        assertEquals(1, answers(ask("z.test", Type.SOA)).size());
    }

    @Test
    void removedKeys_leaveNoNamesOrMemory() throws IOException {
        long empty = zone.bytes();
        register("web.prod", "10.0.0.7:80", "10.0.0.7:81");

        publish("web.prod/10.0.0.7:80", List.of());
        assertEquals(List.of("10.0.0.7"), answers(ask("web.prod.z.test", Type.A)));
        publish("web.prod/10.0.0.7:81", List.of());

        assertEquals(Rcode.NXDOMAIN, ask("prod.z.test", Type.A).getRcode());
        assertEquals(empty, zone.bytes());
    }

    @Test
    void hostName_isAnAliasUnlessAnInstanceHasAnAddress() throws IOException {
        register("external", "db.example.com:5432");
        register("alias", "web.z.test:80");
        register("web", "10.0.0.7:80", "db.example.com:80");
        register("loop", "loop.z.test:80");

        assertEquals(List.of("db.example.com."), answers(ask("external.z.test", Type.AAAA)));
        assertEquals(List.of("10.0.0.7", "web.z.test."), answers(ask("alias.z.test", Type.A)));
        assertEquals(List.of(), answers(ask("web.z.test", Type.AAAA)));
        assertEquals(List.of(), answers(ask("web.z.test", Type.CNAME)));
        assertEquals(Rcode.SERVFAIL, ask("loop.z.test", Type.A).getRcode());
    }

    @Test
    void coreDnsRecords_answerForTheirAncestors() throws IOException {
        coreDns("test/z/web/a", "{'host':'10.0.0.7','port':80,'priority':3,'weight':7,'ttl':60}", false);
        coreDns("test/z/web/b", "{'Host':'10.0.0.8','ttl':60,'text':'" + "x".repeat(256) + "'}", true);

        assertEquals(List.of("a.web.z.test. 60 IN A 10.0.0.7"), section(ask("a.web.z.test", Type.A), Section.ANSWER));
        assertEquals(
                List.of("web.z.test. 5 IN A 10.0.0.7", "web.z.test. 5 IN A 10.0.0.8"),
                section(ask("web.z.test", Type.A), Section.ANSWER));
        assertEquals(List.of("3 7 80 0a000007.addr.z.test."), answers(ask("web.z.test", Type.SRV)));
        var text = (TXTRecord)
                ask("web.z.test", Type.TXT).getSection(Section.ANSWER).getFirst();
        assertEquals(List.of("x".repeat(255), "x"), text.getStrings());
        assertEquals(List.of(), parser.coreDns("com/example/a", copyFromUtf8("{\"host\":\"10.0.0.9\"}"), false));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "web/a | junk | the value is not a JSON object",
                "web/a | {\"Addr\":\"10.0.0.7:80\"} x | the value is not a JSON object",
                "web/a | {\"Addr\":\"10.0.0.7:80\" | the value is not a JSON object",
                "web/a | {\"Addr\":null} | the value has no Addr",
                "web/a | {\"Addr\":[]} | addr has the wrong type",
                "web/a | {\"Addr\":\"10.0.0.7:65536\"} | Addr is not HOST:PORT",
                "web/a | {\"Addr\":\"10.0.0.300:80\"} | the host is neither an IP address nor a host name",
                "web/a | {\"Addr\":\"[fe80::1%lo]:80\"} | the host is neither an IP address nor a host name",
                "web | {\"Addr\":\"10.0.0.7:80\"} | the key does not end with NAME/ADDRESS",
                "a..b/a | {\"Addr\":\"10.0.0.7:80\"} | not a valid DNS name",
                "example.com./a | {\"Addr\":\"10.0.0.7:80\"} | not a valid DNS name",
                "0a000008.addr/a | {\"Addr\":\"10.0.0.7:80\"} | names below addr.z.test. are reserved"
            })
    void invalidInstance_isRejectedWithItsReason(String path, String value, String reason) {
        var failure = assertThrows(IllegalArgumentException.class, () -> parser.instance(path, copyFromUtf8(value)));

        assertEquals(reason, failure.getMessage());
    }

    /** 28 bytes are header and question, an A record has 16, an SRV record 40, and OPT 11. */
    @ParameterizedTest
    @CsvSource({
        "A, 0, 30, 30",
        "A, 0, 31, 30",
        "A, 100, 40, 29",
        "A, 4096, 74, 74",
        "A, 4096, 75, 74",
        "SRV, 0, 10, 10",
        "SRV, 0, 12, 12",
        "SRV, 0, 13, 12",
        "SRV, 1232, 29, 29",
        "SRV, 1232, 40, 29"
    })
    void udpAnswer_hasAllThatFitsAndTcIfItIsCut(String type, int ednsBytes, int instances, int expected)
            throws IOException {
        for (int i = 0; i < instances; i++) register("web", "10.0.0." + i + ":80");
        var query = question("web.z.test", Type.value(type));

        var response = send(ednsBytes == 0 ? query : withEdns(query, ednsBytes, 0), true);

        assertEquals(expected, answers(response).size());
        assertEquals(expected < instances, response.getHeader().getFlag(Flags.TC));
        assertEquals(ednsBytes > 0, response.getOPT() != null);
        assertTrue(response.numBytes() <= Math.clamp(ednsBytes, 512, 1232));
        assertEquals(instances, answers(send(query, false)).size());
    }

    /** HAProxy 2.6 uses a cut answer as it is (haproxy#1160). */
    @ParameterizedTest
    @ValueSource(ints = {Type.A, Type.SRV})
    void cutAnswer_dependsOnlyOnTheInstancesAndChangesByOneWithEach(int type) throws IOException {
        var otherMember = new ResponderTest();
        for (int i = 0; i < 100; i++) {
            register("web", "10.0.0." + i + ":80");
            otherMember.register("web", "10.0.0." + (99 - i) + ":80");
        }
        var subset = answers(ask("web.z.test", type));
        assertEquals(subset, answers(otherMember.ask("web.z.test", type)));

        for (int i = 0; i < 100; i++) {
            if (i % 2 == 0) register("web", "10.0.1." + i + ":80");
            else publish("web/10.0.0." + i + ":80", List.of());
            var next = answers(ask("web.z.test", type));
            assertTrue(subset.stream().filter(record -> !next.contains(record)).count() <= 1);
            subset = next;
        }
    }

    @Test
    void cutAnswer_keepsThePreferredTargets() throws IOException {
        for (int i = 1; i <= 100; i++) {
            coreDns("test/z/web/" + i, "{'host':'10.0.0.7','port':80,'priority':" + i * 600 + "}", false);
        }

        for (var record : answers(ask("web.z.test", Type.SRV))) {
            assertTrue(Integer.parseInt(record.substring(0, record.indexOf(' '))) <= 12 * 600, record);
        }
    }

    /** The keys of external-dns's provider for CoreDNS (coredns#4314, #2941, #4048). */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            z.test           | A     | [10.0.0.1]
            z.test           | AAAA  | []
            z.test           | TXT   | [owner]
            z.test           | MX    | [5 mx.example.org.]
            shop.z.test      | A     | [lb.example.org.]
            shop.z.test      | CNAME | [lb.example.org.]
            shop.z.test      | TXT   | [lb.example.org.]
            api.shop.z.test  | A     | [10.0.0.2]
            api.shop.z.test  | TXT   | [api]
            post.z.test      | MX    | [10 mx2.example.org.]
            post.z.test      | CNAME | []
            empty.z.test     | A     | []
            """)
    void keysOfExternalDns_leaveEachNameItsOwnRecords(String name, String type, String expected) throws IOException {
        coreDns("test/z/1a", "{'host':'10.0.0.1','text':'owner','targetstrip':1}", false);
        coreDns("test/z/1b", "{'host':'mx.example.org','mail':true,'priority':5,'targetstrip':1}", false);
        coreDns("test/z/shop/2a/2b", "{'host':'lb.example.org','mail':false,'targetstrip':2}", false);
        coreDns("test/z/shop/api/3a", "{'host':'10.0.0.2','text':'api','targetstrip':1}", false);
        coreDns("test/z/shop/api/v6/4a", "{'host':'2001:db8::1','targetstrip':99}", false);
        coreDns("test/z/post/5a", "{'host':'mx2.example.org','mail':true,'targetstrip':1}", false);
        coreDns("test/z/empty/www/6a", "{'host':'empty.z.test','targetstrip':1}", false);

        var response = ask(name, Type.value(type));

        assertEquals(Rcode.NOERROR, response.getRcode());
        assertEquals(expected, answers(response).toString());
    }

    @Test
    void apex_inheritsAddressesWhileItHasNoneButNeverAnAlias() throws IOException {
        coreDns("test/z/shop", "{'host':'lb.example.org'}", false);
        assertEquals(List.of(), answers(ask("z.test", Type.A)));

        coreDns("test/z/x1", "{'host':'10.0.0.1'}", false);
        coreDns("test/z/dns/apex/x1", "{'host':'10.0.0.2'}", false);
        assertEquals(List.of("10.0.0.2"), answers(ask("z.test", Type.A)));

        publish("test/z/dns/apex/x1", List.of());
        assertEquals(List.of("10.0.0.1"), answers(ask("z.test", Type.A)));
    }

    @Test
    void tcpAnswerAboveTheMaximum_isCutWithTc() throws IOException {
        for (int i = 0; i < 1700; i++) register("web", "10.0.0.7:" + (1 + i));

        var response = send(question("web.z.test", Type.SRV), false);

        assertEquals((65_535 - 28) / 40, answers(response).size());
        assertTrue(response.getHeader().getFlag(Flags.TC));
    }

    @Test
    void repeatedQueries_beginWithEachInstance() throws IOException {
        register("web", "10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80");
        var first = new HashSet<Record>();

        for (int i = 0; i < 200; i++) {
            first.add(ask("web.z.test", Type.A).getSection(Section.ANSWER).getFirst());
        }

        assertEquals(3, first.size());
    }

    @Test
    void otherZonesClassesAndTransfers_areRefused() throws IOException {
        var chaos = Message.newQuery(Record.newRecord(ORIGIN, Type.TXT, DClass.CH));
        for (var query : List.of(
                question("example.com", Type.A),
                question("test", Type.NS),
                question("z.test", Type.AXFR),
                question("z.test", Type.IXFR),
                chaos)) {
            var response = send(query, false);

            assertEquals(Rcode.REFUSED, response.getRcode());
            assertEquals("qr rd ", response.getHeader().printFlags());
        }
    }

    @Test
    void unsupportedOrMalformedQuery_getsItsError() throws IOException {
        var update = question("z.test", Type.SOA);
        update.getHeader().setOpcode(Opcode.UPDATE);
        var twoQuestions = question("z.test", Type.A);
        twoQuestions.addRecord(twoQuestions.getQuestion(), Section.QUESTION);
        var twoOpts = withEdns(withEdns(question("z.test", Type.A), 512, 0), 512, 0);
        var cut = respond(Arrays.copyOf(question("z.test", Type.A).toWire(), 15), true);

        assertEquals(Rcode.NOTIMP, send(update, true).getRcode());
        assertEquals(
                Rcode.BADVERS,
                send(withEdns(question("z.test", Type.A), 512, 1), true).getRcode());
        assertEquals(Rcode.FORMERR, send(twoQuestions, true).getRcode());
        assertEquals(Rcode.FORMERR, send(twoOpts, true).getRcode());
        assertEquals(Rcode.FORMERR, new Message(cut).getRcode());
    }

    @Test
    void responseOrFragmentOfAHeader_getsNoResponse() throws IOException {
        assertNull(respond(ask("z.test", Type.SOA).toWire(), true));
        assertNull(respond(new byte[11], true));
    }
}
