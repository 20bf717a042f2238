package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.EntityMigration.join;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.actd.pekko.ActdHealthCheck;
import io.actd.pekko.ActdStore;
import io.actd.testkit.Etcd;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores a real member under running applications. */
@Tag("slow")
class RestoreIT {
    private record Product(String server, String client, String utility) {}

    private static final Product ACTD = new Product("../../bin/actd", "../../bin/actdctl", "../../bin/actdutl");

    private final String url = "http://127.0.0.1:" + Ports.free();
    private final String peerUrl = "http://127.0.0.1:" + Ports.free();
    private final List<ActorSystem> systems = new ArrayList<>();

    @TempDir
    Path dir;

    @AfterEach
    void close() {
        systems.forEach(ActorSystem::terminate);
    }

    @Test
    void restoreWithoutBump_shutsDownTheApplication() throws Exception {
        // The revision goes back alike in both.
        var product =
                TestSize.of(new Product(Etcd.binary("etcd"), Etcd.binary("etcdctl"), Etcd.binary("etcdutl")), ACTD);
        ActorSystem first;
        ActorRef stale;
        ActorSystem withSecondStore;
        try (var member = member(product, "original")) {
            first = application();
            stale = Ledger.of(first, "p");
            Ledger.write(stale, "kept");
            save(product);
            Ledger.write(stale, "lost");
            assertTrue(join(new ActdHealthCheck(first).get()));
            withSecondStore = application("""
                    actd { endpoints = "http://127.0.0.1:1", journal.endpoints = "%1$s", snapshot.endpoints = "%1$s" }
                    """.formatted(url));
            assertEquals(2L, Ledger.<Long>ask(Ledger.of(withSecondStore, "p"), Ledger.Ask.SEQUENCE));
        }
        restore(product, "plain", "--bump-revision=0");
        try (var member = member(product, "plain")) {
            for (var command : List.<Object>of(new Ledger.Save("lost"), new Ledger.Delete(2))) {
                String failure = Ledger.ask(stale, command);
                assertTrue(failure.contains("restored from a backup"), failure);
            }
            assertNoticed(first);
            Polling.await(
                    "the shutdown", Duration.ofMinutes(1), CoordinatedShutdown.get(withSecondStore)::getShutdownReason);
            assertThrows(
                    IllegalStateException.class,
                    ActdStore.forPlugin(withSecondStore, "actd.journal")::checkNotRestored);
            ActdStore.get(withSecondStore).checkNotRestored();
            var restarted = application();
            assertEquals(List.of("kept"), Ledger.ask(Ledger.of(restarted, "p"), Ledger.Ask.EVENTS));
            assertTrue(join(new ActdHealthCheck(restarted).get()));
        }
    }

    @Test
    void restoreWithBump_shutsDownAnIdleApplication() throws Exception {
        ActorSystem idle;
        try (var member = member(ACTD, "original")) {
            idle = application();
            Ledger.write(Ledger.of(idle, "p"), "kept");
            save(ACTD);
            assertTrue(join(new ActdHealthCheck(idle).get()));
        }
        restore(ACTD, "bumped");
        try (var member = member(ACTD, "bumped")) {
            assertNoticed(idle);
            // The offset of a tagged event must have room for the revision after the jump.
            long revision = ActdStore.get(application()).store().put("marker", "");
            assertEquals(revision, TagOffset.revision(TagOffset.of(revision, 1)));
        }
    }

    private static void assertNoticed(ActorSystem system) {
        var reason = Polling.await(
                "the shutdown", Duration.ofMinutes(1), CoordinatedShutdown.get(system)::getShutdownReason);
        var overrides = system.settings().config().getConfig("pekko.coordinated-shutdown.reason-overrides");
        assertEquals(1, overrides.getInt("\"" + reason.getClass().getName() + "\".exit-code"));
        assertFalse(join(new ActdHealthCheck(system).get()));
    }

    private ActorSystem application() {
        return application("");
    }

    /** Its actors outlive the shutdown, so that the test can see what they may do during it. */
    private ActorSystem application(String more) {
        var system =
                ActorSystem.create("shop", ConfigFactory.load(ConfigFactory.parseString("""
                actd.endpoints = "%s"
                pekko { loglevel = OFF, stdout-loglevel = OFF }
                pekko.coordinated-shutdown { terminate-actor-system = off, run-by-actor-system-terminate = off }
                pekko.persistence { journal.plugin = actd.journal, snapshot-store.plugin = actd.snapshot }
                """.formatted(url) + more)));
        systems.add(system);
        return system;
    }

    private ExternalMember member(Product product, String data) {
        var command = new ArrayList<>(List.of(product.server()));
        command.addAll(MemberFlags.arguments(MemberFlags.of("m", dir.resolve(data), url, peerUrl)));
        return new ExternalMember(command, Map.of(), dir.resolve(data + ".log")).awaitReady();
    }

    private void save(Product product) {
        run(product.client(), "--endpoints=" + url, "--dial-timeout=30s", "snapshot", "save", dir + "/backup");
    }

    private void restore(Product product, String data, String... flags) {
        var command = new ArrayList<>(List.of(
                product.utility(),
                "snapshot",
                "restore",
                dir + "/backup",
                "--data-dir=" + dir.resolve(data),
                "--name=m",
                "--initial-cluster=m=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl));
        command.addAll(List.of(flags));
        run(command.toArray(String[]::new));
    }

    private void run(String... command) {
        try (var process = new ExternalMember(List.of(command), Map.of(), dir.resolve("tools.log"))) {
            assertEquals(0, process.awaitExit(), () -> process.log().tail(10));
        }
    }
}
