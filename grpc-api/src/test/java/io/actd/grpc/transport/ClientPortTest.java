package io.actd.grpc.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.actd.grpc.TestApiConfig;
import io.actd.grpc.TestServer;
import io.actd.grpc.TrafficType;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.recorded.Certificates;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.election.ElectionGrpc;
import io.actd.protocol.election.LeaderRequest;
import io.actd.requests.LimitReporter;
import io.actd.requests.memory.ClientMemory;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.stream.SystemMaterializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Timeout(60)
class ClientPortTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress("127.0.0.1", 0);
    private static final byte[] REQUEST = "GET /version HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private static TestServer member;
    private static Certificates certificates;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        certificates = new Certificates(Files.createDirectory(dir.resolve("certificates")));
        member = TestServer.start(dir);
    }

    @AfterAll
    static void stop() throws Exception {
        certificates.close();
        member.close();
    }

    private static String get(Socket socket) throws IOException {
        try (socket) {
            socket.getOutputStream().write(REQUEST);
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    @Test
    void portWithBothSchemes_servesPlaintextAndTls() throws Exception {
        int port = member.api()
                .bind(
                        new ListenEndpoint(ANY_PORT, true, certificates.server(false), StatusGate.unrestricted()),
                        TrafficType.ALL)
                .port();
        assertTrue(get(new Socket("127.0.0.1", port)).contains("etcdserver"));
        assertTrue(get(certificates.client("").getSocketFactory().createSocket("127.0.0.1", port))
                .contains("etcdserver"));
    }

    @Test
    void silentConnectionOnTlsPort_isClosedUnlikeAnOlderOneThatHasBegun(@TempDir Path dir)
            throws Exception { // spec OP-117
        var options = new TestServer.Options();
        options.settings = "actd.api.tls-first-byte-timeout = 2 s";
        var endpoint = new ListenEndpoint(ANY_PORT, false, certificates.server(false), StatusGate.unrestricted());
        try (var server = TestServer.start(dir, options)) {
            var port = server.api().bind(endpoint, TrafficType.ALL);
            try (var begun = new Socket("127.0.0.1", port.port())) {
                begun.getOutputStream().write(22); // the first byte of a ClientHello
                try (var silent = new Socket("127.0.0.1", port.port())) {
                    silent.setSoTimeout(50_000);
                    assertEquals(-1, silent.getInputStream().read());
                }
                begun.setSoTimeout(1);
                assertThrows(SocketTimeoutException.class, begun.getInputStream()::read);
            }
        }
    }

    @Test
    void connectionWithThousandsOfUnreadRequests_takesTurnsWithOthers() throws Exception {
        int requests = 6000;
        var flood = ByteBuffer.allocate(100 + 16 * requests);
        flood.put("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        flood.put(HexFormat.of().parseHex("000000040000000000")); // SETTINGS
        for (int i = 0; i < requests; i++) { // HEADERS with END_STREAM: GET http://a/
            flood.put(HexFormat.of().parseHex("0000060105%08x828684010161".formatted(2 * i + 1)));
        }
        var handled = new AtomicInteger();
        var handledBeforeOther = new CompletableFuture<Integer>();
        try (var busy = new Socket();
                var other = new Socket()) {
            var written = new CompletableFuture<Void>();
            var config = TestApiConfig.defaults("3.6.0");
            var port = new ClientPort(
                    new ListenEndpoint(ANY_PORT, true, null, StatusGate.unrestricted()),
                    ClientPort.Handlers.ofHttp(request -> {
                        if (request.getUri().path().equals("/version")) handledBeforeOther.complete(handled.get());
                        else if (handled.incrementAndGet() == 1) written.join();
                        return new CompletableFuture<>();
                    }),
                    member.system(),
                    config,
                    ClientMemory.of(MemoryBudgets.ofHeap(4L << 30)),
                    new LimitReporter(ApiMetrics.NONE, Clock.system()));
            try {
                other.connect(new InetSocketAddress("127.0.0.1", port.port()));
                busy.setSendBufferSize(1 << 20);
                busy.connect(other.getRemoteSocketAddress());
                busy.getOutputStream().write(flood.array(), 0, flood.position());
                TestServer.await("the first request is handled", () -> handled.get() > 0);
                other.getOutputStream().write(REQUEST);
                written.complete(null);
                assertTrue(handledBeforeOther.get() < requests * 2 / 3, "handled before: " + handledBeforeOther.get());
            } finally {
                written.complete(null);
                port.stop(Duration.ZERO).toCompletableFuture().get();
            }
        }
    }

    @Test
    void actorSystemTerminatesAbruptly_watcherGetsUnavailable(@TempDir Path dir) throws Exception {
        try (var server = TestServer.start(dir)) {
            var responses = new LinkedBlockingQueue<WatchResponse>();
            var status = new CompletableFuture<Status>();
            var call = server.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(WatchResponse response) {
                            responses.add(response);
                        }

                        @Override
                        public void onClose(Status closed, Metadata trailers) {
                            status.complete(closed);
                        }
                    },
                    new Metadata());
            call.request(Integer.MAX_VALUE);
            call.sendMessage(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(TestServer.bytes("a")))
                    .build());
            assertTrue(responses.take().getCreated());

            server.system().terminate();

            assertEquals(Status.Code.UNAVAILABLE, status.get().getCode(), status.get()::toString);
        }
    }

    @Test
    void sourceOfAStreamIsTerminatedAbruptly_grpcClientGetsUnavailable(@TempDir Path own) throws Exception {
        try (var server = TestServer.start(own)) {
            var leader = PutRequest.newBuilder().setKey(TestServer.bytes("e/1")).build();
            KVGrpc.newBlockingStub(server.channel()).put(leader);
            var leaders = ElectionGrpc.newBlockingStub(server.channel())
                    .observe(LeaderRequest.newBuilder()
                            .setName(TestServer.bytes("e"))
                            .build());
            assertEquals(leader.getKey(), leaders.next().getKv().getKey());

            SystemMaterializer.get(server.system()).materializer().shutdown();

            var failure = assertThrows(StatusRuntimeException.class, leaders::next);
            assertEquals(Status.Code.UNAVAILABLE, failure.getStatus().getCode(), failure::toString);
        }
    }

    @Test
    void http2RequestRejectedBeforeItsBodyIsRead_uploadCompletes() throws Exception {
        int port = member.api()
                .bind(
                        new ListenEndpoint(ANY_PORT, false, certificates.server(false), StatusGate.unrestricted()),
                        TrafficType.ALL)
                .port();
        var put = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + "/v3/missing"))
                .PUT(HttpRequest.BodyPublishers.ofByteArray(new byte[1 << 20]))
                .build();
        var http = HttpClient.newBuilder().sslContext(certificates.client("")).build();
        try {
            var response =
                    http.sendAsync(put, HttpResponse.BodyHandlers.ofString()).get(60, TimeUnit.SECONDS);
            assertEquals(HttpClient.Version.HTTP_2, response.version());
            assertEquals(404, response.statusCode(), response.body());
        } finally {
            http.shutdownNow();
        }
    }

    @Test
    void plaintextOnTlsPort_isRejectedAndLogged() throws Exception {
        var lines = new LinkedBlockingQueue<String>();
        var appender = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getMessage() + event.getKeyValuePairs());
            }
        };
        appender.start();
        var logger = (Logger) LoggerFactory.getLogger(ClientConnection.class);
        logger.addAppender(appender);
        try {
            int port = member.api()
                    .bind(
                            new ListenEndpoint(ANY_PORT, false, certificates.server(false), StatusGate.unrestricted()),
                            TrafficType.ALL)
                    .port();
            var socket = new Socket("127.0.0.1", port);
            var address = socket.getLocalSocketAddress().toString();
            assertFalse(get(socket).contains("etcdserver"));
            var line = lines.take();
            while (!line.contains(address)) line = lines.take();
            assertTrue(line.contains("does not look like a TLS handshake"), line);
        } finally {
            logger.detachAppender(appender);
        }
    }

    @Test
    void unixSocket_replacesAStaleFileButNotALiveOne(@TempDir Path dir) throws Exception {
        var address = UnixDomainSocketAddress.of(dir.resolve("s"));
        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address).close();
        var endpoint = new ListenEndpoint(address, true, null, StatusGate.unrestricted());
        var server = member.api().bind(endpoint, TrafficType.ALL);
        assertThrows(IOException.class, () -> member.api().bind(endpoint, TrafficType.ALL));
        try (var client = SocketChannel.open(address)) {
            client.write(ByteBuffer.wrap(REQUEST));
            var response = Channels.newInputStream(client).readAllBytes();
            assertTrue(new String(response, StandardCharsets.ISO_8859_1).contains("etcdserver"));
        }
        server.stop(Duration.ZERO).toCompletableFuture().get();
        assertFalse(Files.exists(address.getPath()));
    }

    @Test
    void regularFileAtSocketPath_isKept(@TempDir Path dir) throws Exception {
        var file = Files.writeString(dir.resolve("s"), "data");
        var endpoint = new ListenEndpoint(UnixDomainSocketAddress.of(file), true, null, StatusGate.unrestricted());
        assertThrows(IOException.class, () -> member.api().bind(endpoint, TrafficType.ALL));
        assertEquals("data", Files.readString(file));
    }
}
