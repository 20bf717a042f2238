package io.actd.actors.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;

class PeerIoTest {
    @Test
    void errorWithoutMessage_isDescribedInWords() {
        assertEquals("timed out", PeerIo.describe(new CompletionException(new TimeoutException())));
        assertEquals("connection closed", PeerIo.describe(new ClosedChannelException()));
    }

    @Test
    void wrappedError_namesItsRootCauseOnce() {
        var cause = new IllegalStateException("cause");
        assertEquals("failed: cause", PeerIo.describe(new SSLException("failed", cause)));
        assertEquals("failed: cause", PeerIo.describe(new SSLException("failed: cause", cause)));
    }
}
