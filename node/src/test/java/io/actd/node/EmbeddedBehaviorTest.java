package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.actors.api.ServiceStatus;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Failpoints;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member as an actor of an application that verifies the serialization of its messages. */
class EmbeddedBehaviorTest {
    private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseString("""
            pekko.actor {
              testkit.typed.timefactor = 30
              serialize-messages = on
              serialize-creators = on
              # What these tests send to their own probes.
              no-serialization-verification-needed-class-prefix = [
                "org.apache.pekko.", "java.util.", "io.actd.node.EmbeddedMember$MemberFailedException"
              ]
            }
            """));
    private final TestProbe<EmbeddedMember.Status> statuses = kit.createTestProbe();
    private final int peerPort = Ports.free();
    private Map<String, String> flags;

    @BeforeEach
    void configure(@TempDir Path dir) {
        flags = MemberFlags.of("m1", dir, "http://127.0.0.1:0", "http://127.0.0.1:" + peerPort);
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    static Behavior<EmbeddedMember.Status> application(Map<String, String> flags, ActorRef<List<String>> clients) {
        return Behaviors.setup(context -> {
            var backoff = SupervisorStrategy.restartWithBackoff(Duration.ofSeconds(1), Duration.ofMinutes(1), 0.2);
            var member = Behaviors.supervise(EmbeddedMember.create(flags)).onFailure(backoff.withMaxRestarts(10));
            context.spawn(member, "actd").tell(new EmbeddedMember.Subscribe(context.getSelf()));
            return Behaviors.receiveMessage(status -> {
                if (status.phase() == ServiceStatus.Phase.SERVING) clients.tell(status.clientUrls());
                return Behaviors.same();
            });
        });
    }

    @Test
    void tutorial_servesAndReleasesTheFilesWhenStopped() throws Exception {
        var tutorial = Files.readString(Path.of("../docs/tutorials/pekko.md"));
        var source =
                Files.readString(Path.of("src/test/java", getClass().getName().replace('.', '/') + ".java"));
        assertTrue(source.replaceAll("\\s", "")
                .contains(tutorial.replaceAll("(?s).*```java(.*)```.*", "$1").replaceAll("\\s", "")));
        var urls = kit.<List<String>>createTestProbe();
        var application = kit.spawn(application(flags, urls.ref()));
        try (var health =
                URI.create(urls.receiveMessage().getFirst() + "/readyz").toURL().openStream()) {
            assertEquals('o', health.read());
        }
        kit.stop(application);
        Actd.start(flags).close();
    }

    @Test
    void portInUse_failsWithTheReason() throws IOException {
        var failures = kit.<Throwable>createTestProbe();
        try (var taken = new ServerSocket(peerPort, 1, InetAddress.getLoopbackAddress())) {
            kit.spawn(Behaviors.setup(context -> {
                context.watch(context.spawnAnonymous(EmbeddedMember.create(flags)));
                return Behaviors.receive(Object.class)
                        .onSignal(ChildFailed.class, failed -> {
                            failures.ref().tell(failed.getCause());
                            return Behaviors.stopped();
                        })
                        .build();
            }));
            assertTrue(failures.expectMessageClass(EmbeddedMember.MemberFailedException.class)
                    .getMessage()
                    .contains("in use"));
        }
    }

    @Test
    void memberEnds_applicationRestartsItAndKeepsItsSubscription() {
        var failpoints = new Failpoints();
        failpoints.arm("actor-space-monitor", name -> {});
        var member = kit.spawn(Behaviors.supervise(EmbeddedMember.create(NodeConfig.parse(flags), failpoints))
                .onFailure(SupervisorStrategy.restart()));
        member.tell(new EmbeddedMember.Subscribe(statuses.ref()));
        while (statuses.receiveMessage().phase() != Phase.SERVING) continue;
        failpoints.arm("actor-space-monitor", name -> {
            failpoints.disarm(name);
            throw new AssertionError("a broken invariant");
        });
        for (var phase : List.of(Phase.STOPPING, Phase.OPENING, Phase.CATCHING_UP, Phase.SERVING)) {
            assertEquals(phase, statuses.receiveMessage().phase());
        }
    }

    @Test
    void stoppedWhileItWaitsForPeers_releasesItsPort() throws IOException {
        flags.merge("initial-cluster", ",m2=http://127.0.0.1:" + Ports.free(), String::concat);
        var member = kit.spawn(EmbeddedMember.create(flags));
        member.tell(new EmbeddedMember.Subscribe(statuses.ref()));
        statuses.expectMessage(new EmbeddedMember.Status(Phase.JOINING, List.of()));
        kit.stop(member);
        new ServerSocket(peerPort, 1, InetAddress.getLoopbackAddress()).close();
    }

    @Test
    void stoppedWhileItOpensItsFiles_releasesThem() throws StartupException {
        var member = kit.spawn(EmbeddedMember.create(flags));
        member.tell(new EmbeddedMember.Subscribe(statuses.ref()));
        while (statuses.receiveMessage().phase() == Phase.JOINING) continue;
        kit.stop(member);
        Actd.start(flags).close();
    }
}
