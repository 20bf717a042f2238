package io.actd.actors.peer.transport;

import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMetrics;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.peer.PeerUrl;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.actd.actors.peer.pekkocluster.ReachabilityMonitor;
import io.actd.actors.peer.transport.HandshakeRejectedException.Reason;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.environment.Environment;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.peer.PeerProto.ChannelType;
import io.actd.protocol.peer.PeerProto.HandshakeRequest;
import io.actd.protocol.peer.PeerProto.HandshakeRequest.OpenChannel;
import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.actd.protocol.peer.PeerProto.Hello;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The network between real processes, for one start of one member. The actor system must be configured by
 * {@link PekkoConfig}. Thread-safe.
 */
public final class TcpNetwork implements PeerNetwork, AutoCloseable {

    /** Defined in {@code peer.conf}. */
    private static final String SHUTDOWN_PHASE = "stop-peers";

    private final PeerMetrics metrics;
    private final Environment environment;
    private final TlsProvider tls;
    private final PekkoCluster cluster;
    private final Consumer<List<String>> onOtherIncarnation;
    private final RateLimitedLogger log;
    private final long processId;
    private final PeerIo io = new PeerIo();
    private final Dialer dialer;
    /** Null until the network is {@link #open}. */
    private volatile @Nullable TcpTransport transport;

    /**
     * Creates the network and its threads, which {@link #close} stops.
     *
     * @param onOtherIncarnation receives the peer URLs of each member that is rejected because it belongs to another
     *     cluster incarnation, a few times per second; must not block
     */
    public TcpNetwork(
            PeerMetrics metrics,
            Environment environment,
            TlsProvider tls,
            PekkoCluster cluster,
            Consumer<List<String>> onOtherIncarnation) {
        this.metrics = metrics;
        this.environment = environment;
        this.tls = tls;
        this.cluster = cluster;
        this.onOtherIncarnation = onOtherIncarnation;
        this.log = new RateLimitedLogger(LoggerFactory.getLogger(TcpNetwork.class), environment.clock());
        this.processId = environment.random().nextLong();
        this.dialer = new Dialer(io, tls, log);
    }

    /**
     * Listens on these peer URLs until {@link #close}. Channels are rejected until the network is {@link #open}.
     *
     * @param directory responds to {@link #ask}; must not block
     * @throws IOException if a URL is malformed or cannot be bound. The message names the first such URL
     */
    public void listen(
            List<String> urls,
            PeerPages pages,
            Function<ClusterInfoRequest, CompletionStage<ClusterInfoResponse>> directory)
            throws IOException {
        var relay = new ArteryRelay(io, cluster, tls);
        var port = new PeerPort(io, tls, relay, pages, log, (channel, request) -> {
            switch (request.getPurposeCase()) {
                case OPEN_CHANNEL -> onOpenChannel(channel, request.getOpenChannel());
                case CLUSTER_INFO ->
                    directory
                            .apply(request.getClusterInfo())
                            .thenAccept(response -> respond(channel, response().setClusterInfo(response)));
                case PURPOSE_NOT_SET -> respond(channel, response());
            }
        });
        for (var text : urls) {
            var url = PeerUrl.parse(text).orElseThrow(() -> new IOException("not a peer URL: " + text));
            try {
                port.listen(url);
            } catch (IOException e) {
                var address = url.unix() ? "unix " + url.host() : "tcp " + url.uriHost() + ":" + url.port();
                throw new IOException("listen " + address + ": " + e.getMessage(), e);
            }
        }
    }

    private void onOpenChannel(Channel channel, OpenChannel request) {
        var open = transport;
        if (open == null) {
            respond(channel, response().setError("the member is starting"));
            return;
        }
        var sender = request.getSender();
        if (sender.getIncarnationId() != open.hello().getIncarnationId() && request.getType() == ChannelType.STREAM) {
            onOtherIncarnation.accept(sender.getPeerUrlsList());
        }
        var error = check(request, open.hello());
        if (error == null && open.context.listener().wasRemoved(sender.getMemberId())) {
            error = Reason.SENDER_REMOVED.text;
        }
        if (error == null && open.context.outdated().contains(sender)) error = OutdatedPeers.describe(sender);
        if (error == null) {
            open.accept(channel, request);
            return;
        }
        // Any process can claim any ID, and each ID would add a time series and a log line.
        long known = open.isPeer(sender.getMemberId()) ? sender.getMemberId() : 0;
        metrics.receiveFailed(known);
        var member = Long.toHexString(sender.getMemberId());
        log.warn("handshake " + known, "rejected a connection of member " + member + ": " + error);
        respond(channel, response().setError(error));
    }

    /** Returns why the channel must not be opened, or null if it may (track record M4). */
    private static @Nullable String check(OpenChannel request, Hello self) {
        var sender = request.getSender();
        if (sender.getIncarnationId() != self.getIncarnationId()) {
            return Reason.CLUSTER_MISMATCH.text
                    + String.format(
                            ": member %x has incarnation %x, member %x has %x; restart the"
                                    + " wrong one with an empty data directory",
                            sender.getMemberId(),
                            sender.getIncarnationId(),
                            self.getMemberId(),
                            self.getIncarnationId());
        }
        if (request.getTo() != self.getMemberId()) {
            return String.format("member ID mismatch: dialed %x, reached %x", request.getTo(), self.getMemberId());
        }
        if (sender.getMemberId() == 0 || sender.getMemberId() == self.getMemberId()) return "invalid member ID";
        boolean known = request.getType() == ChannelType.STREAM || request.getType() == ChannelType.PIPELINE;
        return known ? null : "unknown channel type";
    }

    private HandshakeResponse.Builder response() {
        var open = transport;
        return HandshakeResponse.newBuilder().setResponder(open == null ? Hello.getDefaultInstance() : open.hello());
    }

    private static void respond(Channel channel, HandshakeResponse.Builder response) {
        if (channel.isOpen()) channel.writeAndFlush(response.build()).addListener(ChannelFutureListener.CLOSE);
    }

    /**
     * Asks the process at that URL to describe its cluster. Fails if it is unreachable or does not respond in time.
     *
     * @param onConnected runs on any thread when the socket is open
     */
    public CompletableFuture<ClusterInfoResponse> ask(
            String url, ClusterInfoRequest query, Duration timeout, Runnable onConnected) {
        var request = HandshakeRequest.newBuilder().setClusterInfo(query).build();
        var parsed = PeerUrl.parseWithAddress(url);
        if (parsed.isEmpty()) return CompletableFuture.failedFuture(new IOException("not a peer URL: " + url));
        return dialer.dial(parsed.get(), request, timeout, onConnected, (channel, response) -> {
            channel.close();
            return response.getClusterInfo();
        });
    }

    /** Returns a URL for {@link #ask} that is dialed at one address of its host. TLS still verifies the host name. */
    public static String at(String url, InetAddress address) {
        return url + PeerUrl.AT + address.getHostAddress();
    }

    @Override
    public PeerTransport open(ActorContext<?> guardian, PeerIdentity self, PeerListener listener) {
        var system = guardian.getSystem();

        var hello = Hello.newBuilder()
                .setIncarnationId(self.incarnationId())
                .setMemberId(self.memberId())
                .setProcessId(processId)
                .setArteryUrl(cluster.arteryUrl)
                .build();
        // A longer message would not fit into the heap when it is decoded, logged and applied.
        long inboundBytes = Math.min(Runtime.getRuntime().maxMemory() / 4, 2L * FrameDecoder.MAX_MESSAGE_BYTES);
        var context = new PeerContext(
                self, listener, metrics, environment, log, new Semaphore((int) inboundBytes), new OutdatedPeers());
        var monitoring = new ReachabilityMonitor.Dependencies(cluster, self.memberId(), listener, metrics);
        var reachabilityMonitor = guardian.spawn(
                Supervision.restartSlowly(ReachabilityMonitor.create(monitoring), environment.failpoints()),
                "reachability-monitor");
        var opened = new TcpTransport(hello, context, system, dialer, reachabilityMonitor);
        CoordinatedShutdown.get(system)
                .addTask(SHUTDOWN_PHASE, "peers", () -> opened.stop().thenApply(stopped -> Done.getInstance()));
        transport = opened;
        return opened;
    }

    /** Closes all sockets and stops the network's threads. Call it after the actor system has terminated. Blocks. */
    @Override
    public void close() {
        io.close();
    }
}
