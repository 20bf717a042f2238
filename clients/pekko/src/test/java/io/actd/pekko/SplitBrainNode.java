package io.actd.pekko;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.singleton.ClusterSingletonManager;
import org.apache.pekko.cluster.singleton.ClusterSingletonManagerSettings;

/**
 * A node of {@link SplitBrainIT}. It prints when it joins or leaves a cluster, which members it sees, and when it
 * starts or stops the singleton. After its actor system has terminated, it starts a new one, which is faster than a new
 * JVM.
 */
final class SplitBrainNode {
    /** The start of each line for {@link SplitBrainIT}. The time in nanoseconds and the event follow. */
    static final String EVENT_PREFIX = "@ ";

    static final String SETTINGS = """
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

    private SplitBrainNode() {}

    private static final class Singleton extends AbstractActor {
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

    private static void report(String event) {
        System.out.println(EVENT_PREFIX + System.nanoTime() + " " + event);
    }

    public static void main(String[] args) {
        while (true) {
            startSystem().getWhenTerminated().toCompletableFuture().join();
            report("down");
        }
    }

    private static ActorSystem startSystem() {
        var ofConductor = ConfigFactory.defaultApplication().root().render(ConfigRenderOptions.concise());
        var system = TestActorSystems.start(System.getenv("ACTD_ENDPOINTS"), ofConductor);
        system.actorOf(
                ClusterSingletonManager.props(
                        Props.create(Singleton.class, () -> new Singleton()),
                        PoisonPill.getInstance(),
                        ClusterSingletonManagerSettings.create(system)),
                "only");
        ClusterJoin.cluster(system)
                .thenRun(() -> report("up " + id(Cluster.get(system).selfMember())));
        reportMembers(system);
        return system;
    }

    /** Reports the members that are up whenever they change, and all members have seen that change. */
    private static void reportMembers(ActorSystem system) {
        var reported = new AtomicReference<>("");
        Runnable poll = () -> {
            var state = Cluster.get(system).state();
            var members = StreamSupport.stream(state.getMembers().spliterator(), false)
                    .filter(member -> member.status().equals(MemberStatus.up()))
                    .toList();
            var addresses = members.stream().map(Member::address).toList();
            if (members.isEmpty() || !state.getSeenBy().containsAll(addresses)) return;
            var ids = members.stream().map(SplitBrainNode::id).collect(Collectors.joining(" "));
            if (!reported.getAndSet(ids).equals(ids)) report("sees " + ids);
        };
        system.scheduler().scheduleWithFixedDelay(Duration.ZERO, Duration.ofMillis(100), poll, system.dispatcher());
    }

    /** The actor systems of a node all have the same address. */
    private static String id(Member member) {
        return String.valueOf(member.uniqueAddress().longUid());
    }
}
