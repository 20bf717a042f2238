package io.actd.actors.peer.transport;

import static io.actd.actors.peer.transport.SampleMessages.heartbeat;
import static io.actd.actors.peer.transport.TcpMember.count;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.MessageLite;
import io.actd.actors.peer.MessageCodec;
import io.actd.actors.peer.pekkocluster.ArteryEngines;
import io.actd.protocol.peer.PeerProto.ChannelType;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.HandshakeRequest;
import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.actd.protocol.peer.PeerProto.Hello;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Foreign clients connect to the peer port of member 2. After each test, member 1 must still reach it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PeerPortTest {
    private static final byte[] PREFACE = "actd".getBytes(US_ASCII);

    // Artery's stream IDs
    private static final int CONTROL_STREAM = 1;
    private static final int ORDINARY_STREAM = 2;
    private static final int LARGE_STREAM = 3;
    private static final int UNKNOWN_STREAM = 4;

    private final TcpMember one = TcpMember.start(1, TcpMember.freeUrl());
    private final TcpMember two = TcpMember.startWithCluster(2);
    private final List<Socket> sockets = new ArrayList<>();

    @BeforeAll
    void introduceAll() {
        TcpMember.introduceAll(one, two);
        two.clusterSystem();
    }

    @AfterEach
    void membersAreUndisturbed() throws Exception {
        one.awaitChannelsTo(two);
        for (var socket : sockets) socket.close();
        sockets.clear();
        assertFalse(two.system.getWhenTerminated().toCompletableFuture().isDone());
        assertEquals(1, two.created.size());
    }

    @AfterAll
    void close() {
        one.close();
        two.close();
    }

    private Socket connect(byte[]... parts) throws IOException {
        var socket = new Socket("127.0.0.1", URI.create(two.url).getPort());
        sockets.add(socket);
        for (var part : parts) socket.getOutputStream().write(part);
        return socket;
    }

    /** Opens a Stream channel in the name of that member. */
    private Socket openChannel(long memberId) throws IOException {
        var socket = requestChannel(memberId, 2);
        readResponse(socket);
        return socket;
    }

    private Socket requestChannel(long from, long to) throws IOException {
        var request = HandshakeRequest.newBuilder();
        request.getOpenChannelBuilder()
                .setSender(Hello.newBuilder()
                        .setIncarnationId(SampleMessages.CLUSTER)
                        .setMemberId(from))
                .setTo(to)
                .setType(ChannelType.STREAM);
        return connect(PREFACE, frame(request.build()));
    }

    private static HandshakeResponse readResponse(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        var message = in.readNBytes(in.readInt() - Integer.BYTES);
        in.skipNBytes(Integer.BYTES); // the checksum
        return HandshakeResponse.parseFrom(message);
    }

    private static byte[] frame(MessageLite message) {
        return MessageCodecTest.frame(message);
    }

    private static byte[] length(int bytes) {
        return ByteBuffer.allocate(4).putInt(bytes).array();
    }

    private static byte[] arteryFrameOf(int bytes) {
        return ByteBuffer.allocate(9)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put("PEKK\2".getBytes(US_ASCII))
                .putInt(bytes)
                .array();
    }

    private static boolean isClosed(Socket socket) {
        try {
            socket.setSoTimeout(1);
            return socket.getInputStream().read(new byte[256]) < 0;
        } catch (IOException e) {
            return !(e instanceof SocketTimeoutException);
        }
    }

    /** A connection of about the same age stays open, so a limit has closed this one, and not a timeout. */
    private void assertClosed(Socket socket, Socket witness) {
        two.await(() -> isClosed(socket));
        assertFalse(isClosed(witness), "closed by the timeout, not by a limit");
    }

    @Test
    void otherProtocolOrLongFrameBeforeTheHandshake_isClosed() throws Exception {
        var idle = connect();
        assertClosed(connect("other protocol".getBytes(US_ASCII)), idle);
        assertClosed(connect(("GET /members HTTP/1.1\r\nA: " + "a".repeat(9000)).getBytes(US_ASCII)), idle);
        assertClosed(connect(PREFACE, length(FrameDecoder.SMALL_FRAME_BYTES + 1)), idle);
        assertClosed(connect(PREFACE, length(-1)), idle);
        assertClosed(connect(PREFACE, length(0)), idle);
        assertClosed(connect(arteryFrameOf(ArteryEngines.MAX_FRAME_BYTES + 1)), idle);
    }

    @ParameterizedTest
    @CsvSource({"GET /members?a=b, 503", "POST /members, 405", "GET /raft, 404", "GET, 400"})
    void httpRequestThatCannotBeServed_getsOneError(String request, int status) throws Exception { // spec OP-79
        var socket = connect((request + " HTTP/1.1\r\n\r\n").repeat(2).getBytes(US_ASCII));
        var response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
        assertEquals(0, response.lastIndexOf("HTTP/1.1 " + status), response);
    }

    /** Member 2 has the address of member 0x3a, as when it is started with that member's flags. */
    @Test
    void channelForAnotherMember_isRejectedWithBothIds() throws Exception { // track record M4
        assertEquals(
                "member ID mismatch: dialed 3a, reached 2",
                readResponse(requestChannel(1, 0x3a)).getError());
    }

    @Test
    void tooManyConnections_theOldestIsClosed() throws Exception {
        var oldest = connect();
        for (int i = 0; i < PeerPort.MAX_PENDING; i++) connect();
        assertClosed(oldest, sockets.getLast());

        var relayed = new ArrayList<Socket>();
        for (int i = 0; i <= ArteryRelay.MAX_CONNECTIONS; i++) relayed.add(connect(arteryFrameOf(100)));
        two.await(() -> relayed.stream().anyMatch(PeerPortTest::isClosed));

        var unknown = openChannel(100);
        for (int i = 1; i <= TcpTransport.MAX_UNKNOWN; i++) openChannel(100 + i);
        assertClosed(unknown, sockets.getLast());
    }

    @Test
    void incompleteFrames_shareOneBudget() throws Exception {
        for (int i = 0; i < 3; i++) openChannel(7).getOutputStream().write(length(FrameDecoder.MAX_MESSAGE_BYTES));
        two.await(() -> count(two.receiveFailures, 7) > 0);
    }

    @Test
    void unknownOrCorruptMessage_isSkippedOrClosesConnection() throws Exception { // track record M4
        var socket = openChannel(8);
        var valid = frame(MessageCodec.encode(heartbeat(8, 2, 1)));
        socket.getOutputStream().write(frame(Envelope.newBuilder().setTerm(1).build()));
        socket.getOutputStream().write(valid);
        assertEquals(heartbeat(8, 2, 1), two.receive());
        valid[5] ^= 1;
        socket.getOutputStream().write(valid);
        two.await(() -> isClosed(socket));
        assertEquals(2, count(two.receiveFailures, 8));
    }

    @Test
    void noiseInArteryFrames_doesNotTerminateTheActorSystem() throws Exception {
        var random = new SplittableRandom(5);
        var log = new ConcurrentLinkedQueue<String>();
        var appender = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                log.add(event.getFormattedMessage());
            }
        };
        var arteryLog = (Logger) LoggerFactory.getLogger("org.apache.pekko.remote.artery");
        appender.start();
        arteryLog.addAppender(appender);
        try {
            for (int stream : new int[] {UNKNOWN_STREAM, LARGE_STREAM, ORDINARY_STREAM, CONTROL_STREAM}) {
                for (int i = 0; i < 4; i++) {
                    log.clear();
                    var socket = sendNoise(stream, i % 2, random);
                    switch (stream) {
                        case UNKNOWN_STREAM -> two.await(() -> isClosed(socket));
                        case LARGE_STREAM -> two.await(() -> log.toString().contains("Dropping large message"));
                        default -> {
                            // Artery drops some noise silently, but logs the unknown version of the frame that follows
                            // it.
                            var next = ByteBuffer.allocate(4 + 100).order(ByteOrder.LITTLE_ENDIAN);
                            socket.getOutputStream()
                                    .write(next.putInt(100).put((byte) 99).array());
                            two.await(() -> log.toString().contains("protocol version [99]"));
                        }
                    }
                }
            }
        } finally {
            arteryLog.detachAppender(appender);
        }
        assertEquals(
                Optional.empty(), CoordinatedShutdown.get(two.clusterSystem()).getShutdownReason());
    }

    private Socket sendNoise(int stream, int headerVersion, SplittableRandom random) throws IOException {
        var noise = new byte[3000];
        random.nextBytes(noise);
        noise[0] = (byte) headerVersion;
        var header = arteryFrameOf(noise.length);
        header[4] = (byte) stream;
        return connect(header, noise);
    }
}
