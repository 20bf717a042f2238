package io.actd.node.server;

import static io.actd.node.server.ReadinessTest.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.typesafe.config.ConfigFactory;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.StringReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded member in a JVM with system properties that would stop it, if they applied to it. */
@Tag("slow")
class SystemPropertiesTest {
    private static final String PROPERTIES = """
            actd.embedded.name=shop-0
            actd.raft-dispatcher.mailbox-type=shop.Mailbox
            actd.applier-dispatcher.executor=shop.Executor
            pekko.actor.provider=shop.Provider
            pekko.actor.serialize-messages=on
            pekko.actor.serialize-creators=on
            pekko.actor.serialization-bindings.Order=shop
            pekko.actor.guardian-supervisor-strategy=shop.Strategy
            pekko.actor.default-mailbox.mailbox-type=shop.Mailbox
            pekko.actor.default-dispatcher.mailbox-type=shop.Mailbox
            pekko.actor.deployment./*.dispatcher=shop-dispatcher
            pekko.actor.typed.extensions.0=shop.Extension
            pekko.extensions.0=shop.Extension
            pekko.extensions.1=shop.OtherExtension
            pekko.library-extensions.0=shop.Extension
            pekko.loggers.0=shop.Logger
            pekko.cluster.seed-nodes.0=not an address
            pekko.cluster.roles.0=backend
            pekko.cluster.min-nr-of-members=5
            pekko.cluster.role.backend.min-nr-of-members=5
            pekko.coordinated-shutdown.phases.service-stop.enabled=off
            pekko.coordinated-shutdown.phases.shop.timeout=1m
            pekko.coordinated-shutdown.phases.shop.depends-on.0=service-stop
            pekko.persistence.journal.auto-start-journals.0=shop.journal
            pekko.persistence.snapshot-store.auto-start-snapshot-stores.0=shop.snapshots
            pekko.remote.artery.large-message-destinations.0=/user/shop
            pekko.management.http.base-path=shop
            pekko.management.http.routes.shop=shop.Routes
            pekko.management.health-checks.readiness-checks.shop=shop.Check
            actd.member.pekko.management.http.base-path=ops/store
            actd.member.pekko.management.health-checks.check-timeout=1m
            """;
    private static final String MANAGEMENT = "http://127.0.0.1:" + Ports.free();
    private static final Properties ORIGINAL =
            (Properties) System.getProperties().clone();

    private static Node node;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        System.getProperties().load(new StringReader(PROPERTIES));
        ConfigFactory.invalidateCaches();
        var flags = MemberFlags.of("m1", dir, "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("listen-management-urls", MANAGEMENT);
        node = Node.start(NodeConfig.parse(flags), new Failpoints(), (exit, reason) -> {});
    }

    @AfterAll
    static void stop() throws Exception {
        System.setProperties(ORIGINAL);
        ConfigFactory.invalidateCaches();
        var terminated = node.processor().system().getWhenTerminated();
        node.stop();
        terminated.toCompletableFuture().get(1, TimeUnit.MINUTES);
    }

    @Test
    void propertiesOfTheApplication_gossipStarts() {
        Polling.await("the member is Up in Pekko Cluster", Duration.ofMinutes(1), () -> {
            var page = get(MANAGEMENT + "/ops/store/cluster/members").body();
            assertFalse(page.contains("gossipError"), page);
            return Optional.of(page).filter(text -> text.contains("\"gossip\":\"Up\""));
        });
    }

    @Test
    void propertiesOfTheApplication_areNotInTheSettings() {
        var settings = node.processor().system().settings().config();
        assertFalse(settings.hasPath("actd.embedded"));
        assertFalse(settings.hasPath("pekko.cluster.role.backend"));
        assertEquals(1, settings.getInt("pekko.cluster.min-nr-of-members"));
    }

    @Test
    void basePathForTheMember_movesAllRoutes() {
        for (var path : new String[] {"/ready", "/alive", "/cluster/members"}) {
            assertEquals(200, get(MANAGEMENT + "/ops/store" + path).statusCode(), path);
            assertEquals(404, get(MANAGEMENT + "/shop" + path).statusCode(), path);
            assertEquals(404, get(MANAGEMENT + path).statusCode(), path);
        }
    }
}
