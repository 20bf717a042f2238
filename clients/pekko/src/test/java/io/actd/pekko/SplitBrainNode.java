package io.actd.pekko;

import com.google.common.collect.Streams;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterActorRefProvider;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.singleton.ClusterSingletonManager;
import org.apache.pekko.cluster.singleton.ClusterSingletonManagerSettings;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;
import org.jspecify.annotations.Nullable;

/**
 * A node of {@link SplitBrainIT}, in the test's JVM or as a process. It reports when it joins or leaves a cluster,
 * which members it sees, and when it starts or stops the singleton. After its actor system has terminated, it starts a
 * new one.
 */
final class SplitBrainNode {
    /** The start of each line for {@link SplitBrainIT}. The time in nanoseconds and the event follow. */
    static final String EVENT_PREFIX = "@ ";

    private static final String SETTINGS = """
            pekko.remote.artery.advanced.test-mode = on
            pekko.cluster {
              downing-provider-class = "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider"
              gossip-interval = 1s, leader-actions-interval = 1s, periodic-tasks-initial-delay = 1s # the defaults
              down-removal-margin = 1s
              split-brain-resolver {
                active-strategy = lease-majority
                stable-after = 3s
                lease-majority { lease-implementation = actd.lease, acquire-lease-delay-for-minority = 1s }
              }
              singleton { use-lease = actd.lease, lease-retry-interval = 1s }
            }
            """;

    private final String endpoints;
    private final Consumer<String> output;
    private @Nullable ActorSystem current; // guarded by this
    private boolean stopped; // guarded by this

    /** @param endpoints the store's comma-separated client URLs */
    SplitBrainNode(String endpoints, Consumer<String> output) {
        this.endpoints = endpoints;
        this.output = output;
    }

    private final class Singleton extends AbstractActor {
        @Override
        public void preStart() {
            report("begins");
        }

        @Override
        public void postStop() {
            report("ends");
        }

        @Override
        public Receive createReceive() {
            return emptyBehavior();
        }
    }

    private void report(String event) {
        output.accept(EVENT_PREFIX + System.nanoTime() + " " + event);
    }

    /** The argument is the endpoints. Each line of the input is an address to {@link #disconnect} from. */
    public static void main(String[] args) {
        var node = new SplitBrainNode(args[0], System.out::println);
        Thread.ofPlatform().daemon().start(() -> {
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                    .lines()
                    .forEach(node::disconnect);
            Runtime.getRuntime().halt(0); // the test is over
        });
        node.run();
    }

    /** Returns after {@link #stop}, when the last actor system has terminated. */
    void run() {
        for (var system = startSystem(); system != null; system = startSystem()) {
            system.getWhenTerminated().toCompletableFuture().join();
            report("down");
        }
    }

    synchronized void stop() {
        stopped = true;
        if (current != null) current.terminate();
    }

    /** Returns null if the node was stopped. */
    private synchronized @Nullable ActorSystem startSystem() {
        if (stopped) return null;
        var system = TestActorSystems.start(endpoints, SETTINGS);
        current = system;
        system.actorOf(
                ClusterSingletonManager.props(
                        Props.create(Singleton.class, () -> new Singleton()),
                        PoisonPill.getInstance(),
                        ClusterSingletonManagerSettings.create(system)),
                "only");
        ClusterJoin.cluster(system)
                .thenRun(() -> report("up " + Cluster.get(system).selfAddress()));
        reportMembers(system);
        return system;
    }

    /** Reports the members that are up whenever they change, and all members have seen that change. */
    private void reportMembers(ActorSystem system) {
        var reported = new AtomicReference<>("");
        Runnable poll = () -> {
            var state = Cluster.get(system).state();
            var members = Streams.stream(state.getMembers())
                    .filter(member -> member.status().equals(MemberStatus.up()))
                    .map(Member::address)
                    .toList();
            if (members.isEmpty() || !state.getSeenBy().containsAll(members)) return;
            var addresses = members.stream().map(Address::toString).collect(Collectors.joining(" "));
            if (!reported.getAndSet(addresses).equals(addresses)) report("sees " + addresses);
        };
        system.scheduler().scheduleWithFixedDelay(Duration.ZERO, Duration.ofMillis(100), poll, system.dispatcher());
    }

    /** Drops all messages to and from that node. */
    @SuppressWarnings("deprecation") // Artery offers no other way
    synchronized void disconnect(String address) {
        var system = (ExtendedActorSystem) Objects.requireNonNull(current);
        var transport = ((ClusterActorRefProvider) system.provider()).transport();
        transport.managementCommand(new ThrottlerTransportAdapter.SetThrottle(
                AddressFromURIString.parse(address),
                ThrottlerTransportAdapter.bothDirection(),
                ThrottlerTransportAdapter.blackholeThrottleMode()));
    }
}
