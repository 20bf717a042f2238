package io.actd.peer;

import com.typesafe.config.ConfigFactory;
import io.actd.environment.Clock;
import io.actd.environment.Environment;
import io.actd.environment.Failpoints;
import io.actd.environment.Memory;
import io.actd.environment.Memory.Holder;
import io.actd.environment.SystemDisk;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.DeadLetter;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;

/** An actor system with its own port and nothing but the network between members. It records what it receives. */
final class ArteryMember implements AutoCloseable, PeerListener, PeerMetrics {
    /** Quicker to notice and to agree than in production. */
    private final Environment environment =
            new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(), new Failpoints());

    /** Memory of the messages that wait for other members. */
    final Memory.Share toPeers = environment.memory().of(Holder.PEERS);

    private static final String HASTE = """
            actd.peer.forget-removed-after = 500 ms
            pekko.cluster {
              failure-detector { heartbeat-interval = 200 ms, acceptable-heartbeat-pause = 1 s }
              gossip-interval = 200 ms
              leader-actions-interval = 200 ms
              unreachable-nodes-reaper-interval = 200 ms
              periodic-tasks-initial-delay = 200 ms
              seed-node-timeout = 1 s
              retry-unsuccessful-join-after = 500 ms
            }
            pekko.remote.artery.advanced.compression {
              actor-refs.advertisement-interval = 100 ms
              manifests.advertisement-interval = 100 ms
            }
            """;

    final BlockingQueue<PeerMessage> inbox = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> lost = new LinkedBlockingQueue<>();
    final Map<Long, AtomicLong> sendFailures = new ConcurrentHashMap<>();
    final Map<Long, AtomicLong> receiveFailures = new ConcurrentHashMap<>();
    final CompletableFuture<Void> quarantined = new CompletableFuture<>();
    final ActorSystem<DeadLetter> system;
    final PeerTransport transport;
    private final PeerIdentity self;
    private final TcpNetwork network;
    private final String url;
    private volatile Consumer<PeerMessage> before = message -> {};

    ArteryMember(long clusterId, long memberId, String url) {
        this(clusterId, memberId, url, "", false);
    }

    private ArteryMember(long clusterId, long memberId, String url, String settings, boolean late) {
        this(clusterId, memberId, url, url, settings, late, null);
    }

    private ArteryMember(
            long clusterId,
            long memberId,
            String listen,
            String url,
            String settings,
            boolean late,
            @Nullable SSLEngineProvider tls) {
        self = new PeerIdentity(clusterId, memberId);
        network = new TcpNetwork(this, environment, urls -> {});
        var opened = new CompletableFuture<PeerTransport>();
        var config = ConfigFactory.parseString(settings)
                .withFallback(ConfigFactory.parseString(HASTE))
                .withFallback(PeerConfig.of(listen, List.of(url)))
                .withFallback(ConfigFactory.load());
        var setup = ActorSystemSetup.create(BootstrapSetup.create(config));
        system = ActorSystem.create(
                Behaviors.setup(context -> {
                    if (late) return whenCalledInVain(context, () -> opened.complete(open(context)));
                    opened.complete(open(context));
                    return Behaviors.empty();
                }),
                "actd",
                tls == null ? setup : setup.withSetup(SSLEngineProviderSetup.create(any -> tls)));
        system.systemActorOf(
                QuarantineWatch.create(() -> quarantined.complete(null)), QuarantineWatch.NAME, Props.empty());
        transport = opened.join();
        var address = Cluster.get(system).selfMember().address();
        this.url = "http://" + address.getHost().get() + ":" + address.getPort().get();
    }

    /** Starts a member on a free port. */
    static ArteryMember start(long memberId) {
        return new ArteryMember(Samples.CLUSTER, memberId, "http://127.0.0.1:" + Ports.free());
    }

    /**
     * Starts a member with a {@link PeerPort}. Its Artery can not send {@link #awaitLinkTo long messages}, so only a link carries them.
     *
     * @param advertisedPort leads to {@code port}
     */
    static ArteryMember startWithPort(long memberId, int port, int advertisedPort, @Nullable SSLEngineProvider tls)
            throws IOException {
        var url = (tls == null ? "http" : "https") + "://127.0.0.1:" + advertisedPort;
        var settings = "pekko.remote.artery.advanced.maximum-frame-size = 32 KiB";
        var member =
                new ArteryMember(Samples.CLUSTER, memberId, PeerPort.arteryUrl(tls != null), url, settings, false, tls);
        member.network.port(member.system).listen(new InetSocketAddress("127.0.0.1", port));
        return member;
    }

    /** Waits until a long message has reached the other member, and empties that member's inbox. */
    void awaitLinkTo(ArteryMember other) throws InterruptedException {
        var probe = Samples.hugeAppend(other.self.memberId(), 64 << 10);
        await(() -> {
            transport.send(probe);
            return other.inbox.contains(probe);
        });
        var last = Samples.heartbeat(self.memberId(), other.self.memberId(), 4711);
        transport.send(last);
        while (!other.receive().equals(last)) continue;
    }

    /** Starts a member that queues no more than so many messages for a peer, on either channel. */
    static ArteryMember startWithQueues(long memberId, int messages) {
        var settings = "pekko.remote.artery.advanced { outbound-message-queue-size = " + messages
                + ", outbound-large-message-queue-size = " + messages + " }";
        return new ArteryMember(Samples.CLUSTER, memberId, "http://127.0.0.1:" + Ports.free(), settings, false);
    }

    /** Starts a member that opens its inbox only after a message for it was lost. Returns then. */
    static ArteryMember startLate(long memberId, String url) {
        return new ArteryMember(Samples.CLUSTER, memberId, url, "", true);
    }

    private PeerTransport open(ActorContext<DeadLetter> context) {
        return network.open(context, self, this);
    }

    private static Behavior<DeadLetter> whenCalledInVain(ActorContext<DeadLetter> context, Runnable action) {
        context.getSystem().eventStream().tell(new EventStream.Subscribe<>(DeadLetter.class, context.getSelf()));
        return Behaviors.receiveMessage(letter -> {
            if (!(letter.message() instanceof Packet)) return Behaviors.same();
            action.run();
            return Behaviors.empty();
        });
    }

    /** Stops this member and starts it again at the same address. */
    ArteryMember restart() {
        close();
        return new ArteryMember(self.clusterId(), self.memberId(), url);
    }

    /** Tells each member the addresses of all. */
    static void meet(ArteryMember... members) {
        var addresses = new ArrayList<PeerAddress>();
        for (var member : members) addresses.add(member.address());
        for (var member : members) member.knows(addresses);
    }

    void knows(Collection<PeerAddress> addresses) {
        transport.members(addresses);
    }

    PeerAddress address() {
        return new PeerAddress(self.memberId(), List.of(url));
    }

    ClusterSight sight() {
        return network.sight();
    }

    /** Runs on the inbox's thread before the test can see a message. */
    void beforeReceiving(Consumer<PeerMessage> action) {
        before = action;
    }

    PeerMessage receive() throws InterruptedException {
        var message = inbox.poll(60, TimeUnit.SECONDS);
        return Assertions.assertInstanceOf(PeerMessage.class, message, "nothing arrived");
    }

    void await(BooleanSupplier condition) {
        var probe = TestProbe.create(system);
        probe.awaitAssert(Duration.ofSeconds(20), Duration.ofMillis(50), () -> {
            Assertions.assertTrue(condition.getAsBoolean());
            return null;
        });
        probe.stop();
    }

    /** Waits until the actor that counts losses has started. From then on every loss that Artery notices is counted. */
    void awaitCounting() {
        var lost = Packet.Letter.of(self.clusterId(), Samples.heartbeat(self.memberId(), 99, 1));
        var nowhere = new Outbox(system.deadLetters(), toPeers);
        await(() -> {
            system.deadLetters().tell(new Outbox.Posted(lost, nowhere, 0));
            return count(sendFailures, 99) > 0;
        });
    }

    static long count(Map<Long, AtomicLong> counts, long peer) {
        return counts.getOrDefault(peer, new AtomicLong()).get();
    }

    @Override
    public void received(PeerMessage message) {
        before.accept(message);
        inbox.add(message);
    }

    @Override
    public void lost(long peer) {
        lost.add(peer);
    }

    @Override
    public void sendFailed(long peer) {
        sendFailures.computeIfAbsent(peer, id -> new AtomicLong()).incrementAndGet();
    }

    @Override
    public void receiveFailed(long peer) {
        receiveFailures.computeIfAbsent(peer, id -> new AtomicLong()).incrementAndGet();
    }

    @Override
    public void close() {
        system.terminate();
        system.getWhenTerminated()
                .toCompletableFuture()
                .orTimeout(10, TimeUnit.SECONDS)
                .join();
    }
}
