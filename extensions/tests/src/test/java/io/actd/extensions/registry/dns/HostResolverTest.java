package io.actd.extensions.registry.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.persistence.environment.Clock;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Lookups through a resolver that the test plays. */
class HostResolverTest {
    private static final Name HOST = Name.fromConstantString("db.example.org.");
    private static final Duration UNLIMITED = Duration.ofHours(1);

    private final AtomicLong seconds = new AtomicLong();
    private final AtomicInteger queries = new AtomicInteger();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private volatile int rcode = Rcode.NOERROR;
    private volatile int addresses = 1;

    @AfterEach
    void close() throws Exception {
        for (var each : opened) each.close();
    }

    @Test
    void addresses_areCachedForTheirTtlAndBounded() throws IOException {
        var hosts = resolver(UNLIMITED, recursor(() -> rcode));
        assertEquals(1, count(hosts));
        addresses = 50;

        seconds.set(7);
        assertEquals(3, hosts.resolve(HOST, Type.A).join().ttlSeconds());
        assertEquals(1, count(hosts));

        seconds.set(10);
        assertEquals(HostResolver.MAX_ADDRESSES, count(hosts));
    }

    @ParameterizedTest
    @CsvSource({"SERVFAIL, 60, 1", "SERVFAIL, 4000, 0", "NXDOMAIN, 60, 0"})
    void expiredAddress_survivesOnlyAnOutageOfAnHour(String code, int age, int expected) throws IOException {
        var hosts = resolver(UNLIMITED, recursor(() -> rcode));
        assertEquals(1, count(hosts));

        rcode = Rcode.value(code);
        seconds.set(age);

        assertEquals(expected, count(hosts));
        int sent = queries.get();
        assertEquals(expected, count(hosts));
        assertEquals(sent, queries.get());
    }

    @Test
    void firstRecursorRefuses_theNextIsAsked() throws IOException {
        assertEquals(1, count(resolver(UNLIMITED, recursor(() -> Rcode.REFUSED), recursor(() -> rcode))));
    }

    @Test
    void nameInTheHostsFile_needsNoRecursor() throws IOException {
        var found = resolver(UNLIMITED, socket()).resolve(Name.fromString("localhost."), Type.A);

        assertEquals(List.of(ByteString.fromHex("7f000001")), found.join().data());
    }

    @Test
    void silentRecursor_givesNoAddress() throws IOException {
        assertEquals(0, count(resolver(Duration.ofMillis(10), socket())));
    }

    @Test
    void silentRecursor_holdsBoundedLookupsAndQueries() throws IOException {
        var oneName = resolver(UNLIMITED, socket());
        var manyNames = resolver(UNLIMITED, socket());

        assertEquals(
                HostResolver.MAX_WAITING_QUERIES,
                IntStream.range(0, 2000)
                        .filter(i -> !oneName.resolve(HOST, Type.A).isDone())
                        .count());
        assertEquals(
                HostResolver.MAX_LOOKUPS,
                IntStream.range(0, 200)
                        .mapToObj(i -> Name.fromConstantString(i + ".example.org."))
                        .filter(name -> !manyNames.resolve(name, Type.A).isDone())
                        .count());
    }

    private static int count(HostResolver hosts) {
        return hosts.resolve(HOST, Type.A).join().data().size();
    }

    private HostResolver resolver(Duration maxWait, DatagramSocket... recursors) {
        var servers = Stream.of(recursors)
                .map(socket -> (InetSocketAddress) socket.getLocalSocketAddress())
                .toList();
        var executor = Executors.newSingleThreadExecutor();
        opened.add(executor::shutdownNow);
        return new HostResolver(servers, maxWait, executor, new Clock() {
            @Override
            public long nanoTime() {
                return TimeUnit.SECONDS.toNanos(seconds.get());
            }

            @Override
            public long epochMillis() {
                return 0;
            }

            @Override
            public void schedule(Duration delay, Runnable task) {
                throw new UnsupportedOperationException();
            }
        });
    }

    private DatagramSocket socket() throws IOException {
        var socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        opened.add(socket);
        return socket;
    }

    private DatagramSocket recursor(IntSupplier code) throws IOException {
        var socket = socket();
        Thread.ofVirtual().start(() -> {
            try {
                while (true) respond(socket, code);
            } catch (IOException e) {
                // closed
            }
        });
        return socket;
    }

    private void respond(DatagramSocket socket, IntSupplier code) throws IOException {
        var packet = new DatagramPacket(new byte[512], 512);
        socket.receive(packet);
        queries.incrementAndGet();
        var message = new Message(packet.getData());
        message.getHeader().setFlag(Flags.QR);
        message.getHeader().setRcode(code.getAsInt());
        for (int i = 0; i < addresses && message.getRcode() == Rcode.NOERROR; i++) {
            message.addRecord(new ARecord(HOST, DClass.IN, 10, new byte[] {10, 0, 0, (byte) i}), Section.ANSWER);
        }
        packet.setData(message.toWire());
        socket.send(packet);
    }
}
