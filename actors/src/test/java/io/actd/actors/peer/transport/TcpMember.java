package io.actd.actors.peer.transport;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.actd.actors.api.LogMemory;
import io.actd.actors.dispatch.EventLoopSetup;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMetrics;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.peer.Reachability;
import io.actd.actors.peer.pekkocluster.ArteryEngines;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.actors.peer.pekkocluster.PekkoConfig;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Assertions;

/** An actor system with nothing but the network between members. It records what it receives. */
final class TcpMember implements AutoCloseable, PeerListener, PeerMetrics {
    /** Faster failure detection and gossip than in production. */
    private static final Config FAST = ConfigFactory.parseString("""
            actd.peer { down-unreachable-after = 1 s, rejoin-after = 5 s }
            pekko.remote.artery.advanced.test-mode = on
            pekko.cluster {
              failure-detector { heartbeat-interval = 200 ms, acceptable-heartbeat-pause = 1 s }
              gossip-interval = 200 ms
              leader-actions-interval = 200 ms
              unreachable-nodes-reaper-interval = 200 ms
              periodic-tasks-initial-delay = 200 ms
              seed-node-timeout = 1 s
              retry-unsuccessful-join-after = 500 ms
            }
            """);

    private final Environment environment = new Environment(
            Clock.system(),
            new SystemDisk(),
            new SplittableRandom(),
            new Failpoints(),
            MemoryBudgets.ofHeap(256 << 20));

    /** Memory of the messages that wait for other members. */
    final MemoryBudgets.Share toPeers = environment.memory().of(LogMemory.UNSENT);

    final BlockingQueue<PeerMessage> inbox = new LinkedBlockingQueue<>();
    final BlockingQueue<PeerMessage> unsent = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> lost = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> down = new LinkedBlockingQueue<>();
    final BlockingQueue<List<String>> otherIncarnations = new LinkedBlockingQueue<>();
    final Map<Long, AtomicLong> sendFailures = new ConcurrentHashMap<>();
    final Map<Long, AtomicLong> receiveFailures = new ConcurrentHashMap<>();
    /** The actor systems of Pekko Cluster, oldest first. */
    final List<WeakReference<Object>> created = new CopyOnWriteArrayList<>();

    final PekkoCluster cluster;
    final TcpNetwork network;
    final ActorSystem<Void> system;
    final PeerTransport transport;
    final String url;
    private final PeerIdentity self;
    private final boolean withCluster;
    private volatile Reachability reachability = Reachability.NONE;

    TcpMember(long incarnationId, long memberId, String url, boolean withCluster) {
        this(incarnationId, memberId, url, withCluster, url, ConfigFactory.empty());
    }

    TcpMember(
            long incarnationId,
            long memberId,
            String url,
            boolean withCluster,
            String firstArteryUrl,
            Config overrides) {
        this.self = new PeerIdentity(incarnationId, memberId);
        this.url = url;
        this.withCluster = withCluster;
        cluster = withCluster
                ? new PekkoCluster(firstArteryUrl, next -> createClusterSystem(memberId, next), true)
                : PekkoCluster.NONE;
        network = new TcpNetwork(this, environment, new NoTls(), cluster, otherIncarnations::add);
        var opened = new CompletableFuture<PeerTransport>();
        system = ActorSystem.create(
                Behaviors.<Void>setup(context -> {
                    opened.complete(network.open(context, self, this));
                    return Behaviors.empty();
                }),
                "actd",
                BootstrapSetup.create(overrides
                                .withFallback(FAST)
                                .withFallback(PekkoConfig.withoutCluster())
                                .withFallback(ConfigFactory.load()))
                        .and(new EventLoopSetup()));
        transport = opened.join();
        try {
            network.listen(List.of(url), Optional::empty, request -> new CompletableFuture<>());
        } catch (IOException e) {
            close();
            throw new UncheckedIOException(e);
        }
    }

    /** Member N is in zone zN, and runs release 1.0.0-rc.N, except that member 3 runs 1.0.0. */
    private ActorSystem<?> createClusterSystem(long id, String peerUrl) {
        var config = FAST.withFallback(PekkoConfig.attributes("z" + id, id == 3 ? "1.0.0" : "1.0.0-rc." + id))
                .withFallback(PekkoConfig.of(new InetSocketAddress("127.0.0.1", Ports.free()), List.of(peerUrl), false))
                .withFallback(ConfigFactory.load());
        var setup = ActorSystemSetup.create(BootstrapSetup.create(config), ArteryEngines.setup(() -> null));
        var next = ActorSystem.create(Behaviors.empty(), "actd", setup);
        created.add(new WeakReference<>(next.classicSystem()));
        return next;
    }

    /** Waits for the current actor system of Pekko Cluster. */
    ActorSystem<?> clusterSystem() {
        return Polling.await("Pekko Cluster", Duration.ofMinutes(2), cluster::current);
    }

    static String freeUrl() {
        return "http://127.0.0.1:" + Ports.free();
    }

    static TcpMember start(long memberId, String url) {
        return new TcpMember(SampleMessages.CLUSTER, memberId, url, false);
    }

    static TcpMember startWithCluster(long memberId) {
        return new TcpMember(SampleMessages.CLUSTER, memberId, freeUrl(), true);
    }

    /** Stops this member and starts it again at the same address. */
    TcpMember restart() {
        close();
        return new TcpMember(self.incarnationId(), self.memberId(), url, withCluster);
    }

    /** Gives each member the addresses of all. */
    static void introduceAll(TcpMember... members) {
        var addresses = Stream.of(members).map(TcpMember::address).toList();
        for (var member : members) member.transport.members(addresses);
    }

    void setPeer(long memberId, String... urls) {
        transport.members(List.of(address(), new PeerAddress(memberId, List.of(urls))));
    }

    /** Returns the name of the thread on which Raft's dispatcher runs a task. */
    String raftThread() {
        var dispatcher = system.classicSystem().dispatchers().lookup("actd.raft-dispatcher");
        return CompletableFuture.supplyAsync(() -> Thread.currentThread().getName(), dispatcher)
                .join();
    }

    PeerAddress address() {
        return new PeerAddress(self.memberId(), List.of(url));
    }

    Reachability reachability() {
        return reachability;
    }

    @Override
    public void onReachability(Reachability now) {
        reachability = now;
    }

    /** Waits until both channels carry messages to the other member, and empties that member's inbox. */
    void awaitChannelsTo(TcpMember other) throws InterruptedException {
        long from = self.memberId();
        long to = other.self.memberId();
        for (var probe : List.of(SampleMessages.heartbeat(from, to, 4711), SampleMessages.chunk(from, to, 4711, 0))) {
            await(() -> {
                transport.send(probe);
                return other.inbox.contains(probe);
            });
            var last = probe instanceof PeerMessage.Raft
                    ? SampleMessages.heartbeat(from, to, 4712)
                    : SampleMessages.chunk(from, to, 4712, 0);
            transport.send(last);
            while (!other.receive().equals(last)) continue;
        }
    }

    PeerMessage receive() throws InterruptedException {
        var message = inbox.poll(60, TimeUnit.SECONDS);
        return Assertions.assertInstanceOf(PeerMessage.class, message, "nothing arrived");
    }

    void await(BooleanSupplier condition) {
        var probe = TestProbe.create(system);
        probe.awaitAssert(Duration.ofMinutes(2), Duration.ofMillis(50), () -> {
            Assertions.assertTrue(condition.getAsBoolean());
            return null;
        });
        probe.stop();
    }

    static long count(Map<Long, AtomicLong> counts, long peer) {
        return counts.getOrDefault(peer, new AtomicLong()).get();
    }

    @Override
    public void onMessage(PeerMessage message) {
        inbox.add(message);
    }

    @Override
    public void onUnsent(PeerMessage message) {
        unsent.add(message);
    }

    @Override
    public void onUnreachable(long peer) {
        lost.add(peer);
    }

    @Override
    public void onDown(long peer) {
        down.add(peer);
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
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
        network.close();
        cluster.close();
    }
}
