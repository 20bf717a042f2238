package io.actd.extensions.registry;

import static io.actd.extensions.registry.DnsMember.await;
import static io.actd.extensions.registry.DnsMember.freeUrl;
import static io.actd.extensions.registry.dns.Messages.answers;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Type;

/** One member with real resolvers and clients. CoreDNS forwards the zone to it, and is also its recursor. */
@Tag("slow")
class DnsProgramsTest {
    private static final int MANY = 100;
    private static final int RECURSOR = Ports.free();
    private static final String CLIENT_URL = freeUrl();
    private static final List<AutoCloseable> OPENED = new ArrayList<>();

    /** resolv.conf cannot name a port, so this sets nscount and nsaddr_list of a 64-bit glibc's resolver. */
    private static final String GETADDRINFO = """
            import ctypes, socket, struct, sys
            libc = ctypes.CDLL("libc.so.6")
            libc.__res_init()
            libc.__res_state.restype = ctypes.c_void_p
            server = struct.pack("=iH", 1, socket.AF_INET) + struct.pack("!H4B", int(sys.argv[1]), 127, 0, 0, 1)
            ctypes.memmove(libc.__res_state() + 16, server, len(server))
            print(*sorted({each[4][0] for each in socket.getaddrinfo(sys.argv[2], 80)}))
            """;

    private static Path dir;
    private static DnsMember member;

    @BeforeAll
    static void start(@TempDir Path temporary) throws IOException {
        dir = temporary;
        var flags = MemberFlags.of("m1", dir.resolve("data"), CLIENT_URL, freeUrl());
        flags.put("dns-coredns-prefix", "/skydns");
        flags.put("dns-recursors", "127.0.0.1:" + RECURSOR);
        member = new DnsMember(flags);
        OPENED.add(member);
        OPENED.add(serve(RECURSOR, """
                actd.internal:%1$d loop.example.org:%1$d {
                  bind 127.0.0.1
                  rewrite name loop.example.org loop.actd.internal
                  forward . 127.0.0.1:%2$d
                }
                .:%1$d {
                  bind 127.0.0.1
                  hosts {
                    192.0.2.99 db.example.org tcp.example.org srv.example.org
                    2001:db8::99 db.example.org
                  }
                }
                """.formatted(RECURSOR, member.address.getPort()), "coredns", "-conf"));
        member.start().join();
        for (int i = 0; i < MANY; i++) member.register("many", "10.1.0." + i + ":80");
        for (var name : List.of("db", "tcp", "srv", "loop")) member.register(name, name + ".example.org:80");
        member.register("prod/web", "10.0.0.7:80");
        member.awaitAddresses("web.prod.actd.internal", "10.0.0.7");
        member.awaitAddresses("db.actd.internal", "192.0.2.99", "db.example.org.");
        await(
                "the IPv6 address",
                () -> answers(member.query("db.actd.internal", Type.AAAA)).size() == 2);
    }

    @AfterAll
    static void stop() throws Exception {
        for (var each : OPENED) each.close();
    }

    /** glibc 2.36, CoreDNS 1.8.4 and dnsmasq 2.90 follow no alias (consul#1228). */
    @Test
    void hostNameOutsideTheZone_resolvesInGlibcDirectlyAndBehindForwarders() throws IOException {
        int port = Ports.free();
        OPENED.add(serve(port, """
                port=%d
                listen-address=127.0.0.1
                bind-interfaces
                no-resolv
                server=/actd.internal/127.0.0.1#%d
                """.formatted(port, member.address.getPort()), "dnsmasq", "-d", "-C"));

        for (int server : List.of(member.address.getPort(), RECURSOR, port)) assertGlibcResolves(server);
        assertEquals("tcp.example.org.\n192.0.2.99\n", dig(port, "+short", "+tcp", "tcp.actd.internal"));
        assertTrue(dig(member.address.getPort(), "db.example.org").contains("status: REFUSED"));
    }

    @Test
    void lookupThatComesBackToTheMember_endsWithTheAliasAlone() {
        assertEquals(List.of("loop.example.org."), answers(member.query("loop.actd.internal", Type.A)));
    }

    /** HAProxy 2.6 does not repeat a query over TCP (haproxy#1160). 512 bytes hold 9 records. */
    @ParameterizedTest
    @CsvSource({"many, 8192, 100", "many, 512, 9", "srv, 8192, 1"})
    void haproxyServerTemplate_keepsAllInstancesThatFitInUse(String service, int bytes, int expected)
            throws IOException {
        int port = Ports.free();
        var config = """
                global
                  stats socket ipv4@127.0.0.1:%d
                  maxconn 100
                resolvers actd
                  nameserver one 127.0.0.1:%d
                  accepted_payload_size %d
                  timeout resolve 200ms
                listen web
                  bind 127.0.0.1:%d
                  server-template s 120 _%s._tcp.actd.internal resolvers actd init-addr none resolve-prefer ipv4
                """.formatted(port, member.address.getPort(), bytes, Ports.free(), service);
        try (var haproxy = serve(port, config, "haproxy", "-db", "-f")) {
            await(expected + " servers are in use", () -> serversInUse(port).size() == expected);
            var servers = serversInUse(port);
            long responses = validResponses(port);

            await("further responses", () -> {
                assertEquals(servers, serversInUse(port), () -> haproxy.log().tail(10));
                return validResponses(port) > responses + 12;
            });
        }
    }

    /** CoreDNS 1.8.4 reads the same keys from the member (coredns#4314, #2941, #4048). */
    @Test
    void keysOfExternalDns_areAnsweredAsByTheEtcdPlugin() throws IOException {
        Map.of(
                        "dns/apex/0a",
                        "'host':'192.0.2.1','targetstrip':1",
                        "eu/app/1a",
                        "'host':'192.0.2.2','targetstrip':1",
                        "eu/app/1b",
                        "'host':'2001:db8::2','targetstrip':1",
                        "eu/a-app/2a",
                        "'text':'heritage=external-dns','targetstrip':1",
                        "www/3a",
                        "'host':'app.eu.actd.internal','targetstrip':1",
                        "note/4a",
                        "'host':'2a.a-app.eu.actd.internal','targetstrip':1",
                        "post/5a",
                        "'host':'mx.example.org','mail':true,'priority':20")
                .forEach((path, fields) ->
                        member.put("/skydns/internal/actd/" + path, "{" + fields.replace('\'', '"') + "}", 0));
        member.put("/skydns/internal/actd/eu/last", "{\"host\":\"192.0.2.3\"}", 0);
        member.awaitAddresses("last.eu.actd.internal", "192.0.2.3");
        var plugin = new InetSocketAddress("127.0.0.1", Ports.free());
        OPENED.add(serve(plugin.getPort(), """
                actd.internal:%d {
                  bind 127.0.0.1
                  etcd {
                    endpoint %s
                  }
                }
                """.formatted(plugin.getPort(), CLIENT_URL), "coredns", "-conf"));

        Map.of(
                        Type.A,
                        List.of("", "eu.", "app.eu.", "1a.app.eu.", "www."),
                        Type.AAAA,
                        List.of("app.eu.", "www."),
                        Type.TXT,
                        List.of("2a.a-app.eu.", "4a.note."),
                        Type.MX,
                        List.of("", "post."))
                .forEach((type, names) -> names.forEach(labels -> {
                    var name = labels + "actd.internal";
                    var expected = answers(DnsMember.query(plugin, name, type));
                    assertFalse(expected.isEmpty(), name);
                    assertEquals(expected, answers(member.query(name, type)), name);
                }));
    }

    /** dig 9.18 */
    @Test
    void dig_readsTheAnswers() throws IOException {
        assertDigResolves(member.address.getPort());
        assertTrue(dig(member.address.getPort(), "example.com").contains("status: REFUSED"));
    }

    /** With strict QNAME minimisation, Unbound 1.17 gives up at an NXDOMAIN for {@code prod} or {@code _tcp}. */
    @Test
    void unbound_resolvesThroughTheMember() throws IOException {
        for (var kind : List.of("forward", "stub")) {
            int port = Ports.free();
            var config = Files.writeString(
                    dir.resolve(kind + ".conf"), """
                    server:
                      interface: 127.0.0.1
                      port: %1$d
                      username: ""
                      chroot: ""
                      directory: ""
                      pidfile: ""
                      use-syslog: no
                      module-config: iterator
                      do-not-query-localhost: no
                      qname-minimisation-strict: yes
                      use-caps-for-id: yes
                    %2$s-zone:
                      name: actd.internal
                      %2$s-addr: 127.0.0.1@%3$d
                    forward-zone:
                      name: example.org
                      forward-addr: 127.0.0.1@%4$d
                    """.formatted(port, kind, member.address.getPort(), RECURSOR));
            var command = List.of(Programs.require("unbound").toString(), "-d", "-c", config.toString());
            try (var unbound = new ExternalMember(command, Map.of(), dir.resolve(kind + ".log"))) {
                await("Unbound starts", () -> unbound.log()
                        .find(line -> line.contains("start of service"))
                        .isPresent());
                assertDigResolves(port);
                assertGlibcResolves(port);
            }
        }
    }

    private static void assertDigResolves(int port) throws IOException {
        assertEquals("10.0.0.7\n", dig(port, "+short", "web.prod.actd.internal"));
        assertEquals(
                "10 1 80 0a000007.addr.actd.internal.\n", dig(port, "+short", "_web._tcp.prod.actd.internal", "SRV"));
        assertEquals("10.0.0.7\n", dig(port, "+short", "+tcp", "0a000007.addr.actd.internal"));
        assertEquals(
                MANY,
                dig(port, "+short", "many.actd.internal")
                        .lines()
                        .filter(line -> line.startsWith("10.1."))
                        .count());
        assertTrue(dig(port, "web.prod.actd.internal", "AAAA").contains("status: NOERROR"));
        assertTrue(dig(port, "unknown.actd.internal").contains("status: NXDOMAIN"));
    }

    private static void assertGlibcResolves(int port) throws IOException {
        assumeTrue(System.getProperty("os.name").equals("Linux"), "needs glibc");
        assertEquals(
                "192.0.2.99 2001:db8::99\n",
                run("python3", Stream.of("-c", GETADDRINFO, Integer.toString(port), "db.actd.internal.")));
    }

    private static List<String> serversInUse(int port) {
        return askHaproxy(port, "show servers state")
                .map(line -> line.split(" ", -1))
                .filter(row -> row.length > 5 && row[5].equals("2") && !row[4].equals("-"))
                .map(row -> row[4])
                .toList();
    }

    private static long validResponses(int port) {
        return askHaproxy(port, "show resolvers")
                .filter(line -> line.contains(" valid:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    private static Stream<String> askHaproxy(int port, String command) {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write((command + "\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8).lines();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a server whose last argument is its configuration file, and waits for its port. */
    private static ExternalMember serve(int port, String config, String program, String... arguments)
            throws IOException {
        var file = Files.writeString(dir.resolve(port + ".conf"), config);
        var command = command(program, Stream.concat(Stream.of(arguments), Stream.of(file.toString())));
        var server = new ExternalMember(command, Map.of(), dir.resolve(port + ".log"));
        await(program + " listens", () -> Ports.isOpen(port) || !server.isAlive());
        assertTrue(server.isAlive(), () -> server.log().tail(10));
        return server;
    }

    private static String dig(int port, String... arguments) throws IOException {
        return run(
                "dig",
                Stream.concat(
                        Stream.of("@127.0.0.1", "+timeout=30", "-p", Integer.toString(port)), Stream.of(arguments)));
    }

    private static String run(String program, Stream<String> arguments) throws IOException {
        try (var output = new ProcessBuilder(command(program, arguments))
                .redirectErrorStream(true)
                .start()
                .getInputStream()) {
            return new String(output.readAllBytes(), UTF_8);
        }
    }

    private static List<String> command(String program, Stream<String> arguments) {
        return Stream.concat(Stream.of(Programs.require(program).toString()), arguments)
                .toList();
    }
}
