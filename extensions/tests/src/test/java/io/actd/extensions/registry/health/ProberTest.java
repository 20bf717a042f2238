package io.actd.extensions.registry.health;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import io.actd.extensions.registry.health.Probe.Result;
import io.actd.extensions.registry.health.Probe.Tls;
import io.actd.protocol.Pem;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthGrpc;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Probes of real servers on the loopback interface. */
class ProberTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Prober PROBER = new Prober(List.of(Network.parse("127.0.0.1/32")));

    @AfterAll
    static void close() {
        PROBER.close();
    }

    @ParameterizedTest
    @CsvSource({
        "200, true, HTTP status 200",
        "204, true, HTTP status 204",
        "429, false, HTTP status 429",
        "302, false, HTTP status 302; redirects are not followed"
    })
    void httpStatus_decidesAfterOneGet(int status, boolean passed, String output) throws IOException {
        try (var target = new HttpTarget()) {
            target.status = status;
            assertEquals(
                    Result.of(passed, output), probe(Probe.Type.HTTP, "localhost", target.port(), "/a?b=c", Tls.OFF));
            assertEquals(List.of("GET localhost:" + target.port() + "/a?b=c"), target.requests);
        }
    }

    @Test
    void unusualResponses_areBoundedAndNeverQuoted() throws IOException {
        var invalid = Result.of(false, "invalid HTTP response");
        var hint = "HTTP/1.1 103 Early Hints\r\n\r\n";
        var endless = "HTTP/1.1 200 secret\r\nContent-Length: 9999999999\r\n\r\nsecret";
        assertEquals(Result.of(true, "HTTP status 200"), respond(hint + endless, Tls.OFF));
        assertEquals(Result.of(false, "HTTP status 103"), respond(hint.repeat(5), Tls.OFF));
        assertEquals(invalid, respond("SSH-2.0 secret banner\r\n", Tls.OFF));
        assertEquals(invalid, respond("HTTP/1.1 200 OK\r\nX: " + "x".repeat(20_000), Tls.OFF));
        assertEquals(Result.of(false, "TLS handshake failed"), respond("secret banner", Tls.UNVERIFIED));
    }

    @Test
    void tcpPort_passesOnlyWhileItListens() throws IOException {
        try (var server = new ServerSocket(0, 1, LOOPBACK)) {
            assertEquals(Result.of(true, "TCP connection accepted"), probe(Probe.Type.TCP, server.getLocalPort(), ""));
        }
        for (var type : Probe.Type.values()) {
            assertEquals(Result.of(false, "connection refused"), probe(type, Ports.free(), "/"));
        }
    }

    @Test
    void grpcServiceWithAnEd25519Key_passes(@TempDir Path dir) throws Exception {
        var keys = TestCa.keys("Ed25519", 0);
        new TestCa(dir, "ca.crt").issue("server", "server", Duration.ofDays(1), keys, true);
        var tls = SslContextBuilder.forServer(keys.getPrivate(), Pem.certificates(dir.resolve("server.crt")));
        var server = NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0))
                .sslContext(GrpcSslContexts.configure(tls, SslProvider.JDK).build())
                .addService(new HealthService())
                .build()
                .start();
        try {
            assertEquals(
                    Result.of(true, "gRPC health status SERVING"),
                    probe(Probe.Type.GRPC, "127.0.0.1", server.getPort(), "SERVING", Tls.UNVERIFIED));
        } finally {
            server.shutdownNow();
        }
    }

    /** The JDK's own trust manager would take the common name. */
    @ParameterizedTest
    @CsvSource({"localhost, true", "127.0.0.1, false"})
    void verifiedService_needsItsHostAsAnAlternativeName(String certified, boolean trusted, @TempDir Path dir)
            throws Exception {
        var keys = TestCa.keys("EC", 256);
        new TestCa(dir, "ca.crt").issue("server", "localhost", Duration.ofDays(1), keys, true, certified);
        var tls = SslContextBuilder.forServer(keys.getPrivate(), Pem.certificates(dir.resolve("server.crt")));
        var server = NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0))
                .sslContext(GrpcSslContexts.configure(tls, SslProvider.JDK).build())
                .addService(new HealthService())
                .build()
                .start();
        var prober = new Prober(List.of(Network.parse("127.0.0.1/32")));
        try (var jvm = TestCa.trustInJvm(dir.resolve("ca.crt"))) {
            var target = HostAndPort.fromParts("localhost", server.getPort());
            for (var type : List.of(Probe.Type.GRPC, Probe.Type.HTTP)) {
                var result = prober.probe(definition(type, target, "/", Tls.VERIFIED))
                        .join();
                var refused = Result.of(false, "the TLS certificate is not trusted for this host");
                assertEquals(trusted, !result.equals(refused), type + ": " + result);
            }
        } finally {
            prober.close();
            server.shutdownNow();
        }
    }

    @Test
    void grpcService_passesOnlyIfServing() throws IOException {
        var server = NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0))
                .addService(new HealthService())
                .build()
                .start();
        try {
            int port = server.getPort();
            assertEquals(Result.of(true, "gRPC health status SERVING"), probe(Probe.Type.GRPC, port, "SERVING"));
            assertEquals(
                    Result.of(false, "gRPC health status NOT_SERVING"), probe(Probe.Type.GRPC, port, "NOT_SERVING"));
            assertEquals(Result.of(false, "gRPC error NOT_FOUND"), probe(Probe.Type.GRPC, port, "other"));
        } finally {
            server.shutdownNow();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost", "::ffff:127.0.0.1", "0.0.0.0", "2130706433"})
    void hostOutsideTheNetworks_isRejectedWithoutAConnection(String host) throws IOException {
        try (var target = new HttpTarget();
                var prober = new Prober(List.of(Network.parse("0.0.0.0/2")))) {
            var probe = definition(Probe.Type.HTTP, HostAndPort.fromParts(host, target.port()), "/", Tls.OFF);
            assertEquals(
                    new Result(Probe.Verdict.REJECTED, host + " is outside --health-check-networks"),
                    prober.probe(probe).join());
            assertEquals(List.of(), target.requests);
        }
    }

    @Test
    void manyProbesHang_anotherIsNotDelayed() throws IOException {
        try (var silent = new ServerSocket(0, 1000, LOOPBACK)) {
            var target = HostAndPort.fromParts("127.0.0.1", silent.getLocalPort());
            var hanging = Stream.generate(() -> PROBER.probe(definition(Probe.Type.HTTP, target, "/", Tls.OFF)))
                    .limit(300)
                    .toList();

            assertTrue(PROBER.probe(definition(Probe.Type.TCP, target, "", Tls.OFF))
                    .join()
                    .passed());
            assertFalse(hanging.stream().anyMatch(CompletableFuture::isDone));
            hanging.forEach(probe -> probe.cancel(false));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/9, 10.127.255.255, true",
        "10.0.0.0/9, 10.128.0.0, false",
        "0.0.0.0/0, 255.1.2.3, true",
        "0.0.0.0/0, ::1, false",
        "::/0, 10.0.0.1, false",
        "fd00::/8, fdff::1, true",
        "fd00::/8, fc00::1, false"
    })
    void network_containsTheAddressesWithItsPrefix(String cidr, String address, boolean contained) {
        assertEquals(contained, Network.parse(cidr).contains(InetAddresses.forString(address)));
    }

    /** Probes a server that sends this text and keeps the connection open. */
    private static Result respond(String response, Tls tls) throws IOException {
        try (var server = new ServerSocket(0, 1, LOOPBACK)) {
            var target = HostAndPort.fromParts("127.0.0.1", server.getLocalPort());
            var result = PROBER.probe(definition(Probe.Type.HTTP, target, "/", tls));
            try (var connection = server.accept()) {
                connection.getOutputStream().write(response.getBytes(US_ASCII));
                return result.join();
            }
        }
    }

    private static Result probe(Probe.Type type, int port, String resource) {
        return probe(type, "127.0.0.1", port, resource, Tls.OFF);
    }

    private static Result probe(Probe.Type type, String host, int port, String resource, Tls tls) {
        return PROBER.probe(definition(type, HostAndPort.fromParts(host, port), resource, tls))
                .join();
    }

    private static Probe definition(Probe.Type type, HostAndPort target, String resource, Tls tls) {
        return new Probe(type, target, resource, Map.of(), tls, target.getHost(), LONG);
    }

    /** The name of a service is its status. */
    private static final class HealthService extends HealthGrpc.HealthImplBase {
        @Override
        public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> responses) {
            if (!request.getService().endsWith("SERVING")) {
                responses.onError(Status.NOT_FOUND.withDescription("secret").asException());
                return;
            }
            var status = HealthCheckResponse.ServingStatus.valueOf(request.getService());
            responses.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
            responses.onCompleted();
        }
    }
}
