package io.actd.node.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.Node;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.TlsErrors;
import io.actd.testkit.Ports;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Each case has its own member, because the ports limit the rate of their warnings. */
@Tag("slow")
@Timeout(60)
class AbortedHandshakeTest {
    /** The unencrypted alert unknown_ca, as OpenSSL sends it. */
    private static final byte[] UNKNOWN_CA = {21, 3, 3, 0, 2, 2, 48};

    private static final byte[] HTTP_REQUEST = "GET / HTTP/1.1\r\n\r\n".getBytes(US_ASCII);

    enum Abort {
        CLOSE_BEFORE_HELLO,
        CLOSE,
        RESET,
        ALERT,
        PLAINTEXT
    }

    private final BlockingQueue<ILoggingEvent> events = new LinkedBlockingQueue<>();

    @ParameterizedTest
    @EnumSource
    void abortedHandshake_isLoggedWithAddressAndReason(Abort abort, @TempDir Path dir) throws Exception {
        int clientPort = Ports.free();
        int peerPort = Ports.free();
        var config = NodeConfig.parse(Map.of(
                "data-dir",
                dir.toString(),
                "auto-tls",
                "true",
                "peer-auto-tls",
                "true",
                "tls-provider",
                "jdk",
                "listen-client-urls",
                "https://127.0.0.1:" + clientPort,
                "advertise-client-urls",
                "https://127.0.0.1:" + clientPort,
                "listen-peer-urls",
                "https://127.0.0.1:" + peerPort,
                "initial-advertise-peer-urls",
                "https://127.0.0.1:" + peerPort));
        var node = Node.start(config, new Failpoints(), (exit, reason) -> {});
        var appender = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                events.add(event);
            }
        };
        var logger = (Logger) LoggerFactory.getLogger("io.actd");
        var level = logger.getLevel();
        logger.setLevel(Level.INFO);
        appender.start();
        logger.addAppender(appender);
        try {
            assertLogged(abort, clientPort, "rejected connection on client endpoint");
            assertLogged(abort, peerPort, "rejected connection on peer endpoint");
        } finally {
            logger.detachAppender(appender);
            logger.setLevel(level);
            node.stop();
        }
    }

    private void assertLogged(Abort abort, int port, String message) throws Exception {
        var address = connectAndAbort(abort, port);
        var event = events.take();
        while (!text(event).contains(address)) event = events.take();
        var line = text(event);
        assertTrue(line.startsWith(message), line);
        assertEquals(abort != Abort.ALERT && abort != Abort.PLAINTEXT, line.contains(TlsErrors.ABORTED), line);
        assertEquals(abort == Abort.PLAINTEXT, line.contains("does not look like a TLS handshake"), line);
        assertFalse(line.contains(HexFormat.of().formatHex(HTTP_REQUEST)), line);
        assertFalse(line.contains("Unexpected exception") || line.contains("null"), line);
        assertNull(event.getThrowableProxy());
    }

    private static String text(ILoggingEvent event) {
        return event.getFormattedMessage() + (event.getKeyValuePairs() == null ? "" : event.getKeyValuePairs());
    }

    /** Returns the local address of the connection. */
    private static String connectAndAbort(Abort abort, int port) throws Exception {
        try (var socket = new Socket("127.0.0.1", port)) {
            if (abort != Abort.CLOSE_BEFORE_HELLO && abort != Abort.PLAINTEXT) {
                var engine = SSLContext.getDefault().createSSLEngine();
                engine.setUseClientMode(true);
                var hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
                engine.wrap(ByteBuffer.allocate(0), hello);
                socket.getOutputStream().write(hello.array(), 0, hello.position());
                socket.getInputStream().skipNBytes(1); // the server has answered
            }
            switch (abort) {
                case CLOSE_BEFORE_HELLO, CLOSE -> socket.shutdownOutput();
                case RESET -> socket.setSoLinger(true, 0);
                case ALERT -> socket.getOutputStream().write(UNKNOWN_CA);
                case PLAINTEXT -> socket.getOutputStream().write(HTTP_REQUEST);
            }
            if (abort != Abort.RESET) socket.getInputStream().readAllBytes();
            return socket.getLocalSocketAddress().toString();
        }
    }
}
