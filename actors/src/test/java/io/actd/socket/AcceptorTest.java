package io.actd.socket;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AcceptorTest {
    /** More than the system's buffers take. */
    private static final byte[] MUCH = new byte[16 << 20];

    private final ActorSystem system = ActorSystem.create();
    private final BlockingQueue<Connection> accepted = new LinkedBlockingQueue<>();
    private final Acceptor acceptor;

    AcceptorTest() throws IOException {
        acceptor = new Acceptor(system, new InetSocketAddress("127.0.0.1", 0), 1, 100, accepted::add);
    }

    @AfterEach
    void stop() {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private Socket connect() throws IOException {
        var socket = new Socket("127.0.0.1", acceptor.address().getPort());
        socket.setSoTimeout(30_000);
        return socket;
    }

    private void sendMuch(Connection connection) {
        Source.single(ByteString.fromArrayUnsafe(MUCH))
                .via(new SocketStage(connection, ByteString.emptyByteString()))
                .run(system);
    }

    @Test
    void streamEnds_theClientStillGetsEveryByte() throws Exception {
        new Random(1).nextBytes(MUCH);
        try (var client = connect()) {
            sendMuch(accepted.take());
            assertArrayEquals(MUCH, client.getInputStream().readAllBytes());
        }
    }

    @Test
    void clientThatClosesItsSideAndDoesNotRead_keepsItsPlace_untilItIsIdle() throws Exception {
        try (var first = connect();
                var second = connect()) {
            var connection = accepted.take();
            sendMuch(connection);
            first.shutdownOutput();
            connection.clientLeft().toCompletableFuture().get();
            assertNull(accepted.poll());

            connection.resetWhenIdle(Duration.ofMillis(50), system);
            assertEquals(second.getLocalSocketAddress(), accepted.take().client());
            assertInstanceOf(
                    TimeoutException.class,
                    connection.closed().toCompletableFuture().exceptionNow());
        }
    }

    @Test
    void afterUnbind_thePortIsFree() throws Exception {
        acceptor.unbind().toCompletableFuture().get();
        new ServerSocket(acceptor.address().getPort(), 1, acceptor.address().getAddress()).close();
    }

    @Test
    void actorSystemEnds_soDoConnectionsThatSentNothing() throws Exception {
        try (var client = connect()) {
            accepted.take();
            stop();
            assertEquals(-1, client.getInputStream().read());
        }
    }
}
