package io.actd.actors.peer.pekkocluster;

import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import scala.Option;

/**
 * Limits the frames that Artery receives. Artery buffers a frame of any length, and any local process can connect to
 * its port. Its only hook before that buffer is the {@link SSLEngine} of the transport {@code tls-tcp}. So it always
 * uses that transport, with a {@link PlaintextEngine} if the peers have no TLS.
 */
public final class ArteryEngines implements SSLEngineProvider {
    /** A magic number and a stream ID. Each frame then begins with its length in four bytes, little-endian. */
    public static final int PREFACE_BYTES = 5;

    /** Artery's {@code maximum-frame-size} in {@code peer.conf}. */
    public static final int MAX_FRAME_BYTES = 64 << 10;

    private final SSLEngineProvider tls;
    private final boolean hasTls;

    private ArteryEngines(SSLEngineProvider tls, boolean hasTls) {
        this.tls = tls;
        this.hasTls = hasTls;
    }

    /**
     * Returns the setup that an actor system with the settings of {@link PekkoConfig#of} needs.
     *
     * @param tls its engines are used only if those settings require TLS
     */
    public static SSLEngineProviderSetup setup(Supplier<SSLEngineProvider> tls) {
        return SSLEngineProviderSetup.create(system -> new ArteryEngines(
                tls.get(), PekkoConfig.arteryHasTls(system.settings().config())));
    }

    @Override
    public SSLEngine createServerSSLEngine(String hostname, int port) {
        return new FrameLimitEngine(hasTls ? tls.createServerSSLEngine(hostname, port) : new PlaintextEngine());
    }

    @Override
    public SSLEngine createClientSSLEngine(String hostname, int port) {
        return hasTls ? tls.createClientSSLEngine(hostname, port) : new PlaintextEngine();
    }

    @Override
    public Option<Throwable> verifyClientSession(String hostname, SSLSession session) {
        return hasTls ? tls.verifyClientSession(hostname, session) : Option.empty();
    }

    @Override
    public Option<Throwable> verifyServerSession(String hostname, SSLSession session) {
        return hasTls ? tls.verifyServerSession(hostname, session) : Option.empty();
    }
}
