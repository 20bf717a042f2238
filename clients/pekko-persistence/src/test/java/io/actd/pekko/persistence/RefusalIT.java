package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.AuthAdmin;
import io.actd.client.Keys;
import io.actd.client.RoleQuota;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ActdStore;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.pattern.Patterns;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A write that the store refuses fails only its own entity. Only an outage opens a circuit breaker. */
@ActdTest
@Tag("slow")
class RefusalIT {
    private static final int ENTITIES = 4;
    private static final String OVERSIZED = "x".repeat(1_700_000);
    private static final Ledger.Write SMALL = new Ledger.Write(List.of("a"));

    private ActorSystem system;

    /** One failure that counts opens a breaker for the rest of the test. */
    private void start(ActdCluster cluster, String more) {
        system = JournalIT.start(cluster, more + """

                pekko.persistence {
                  journal-plugin-fallback.circuit-breaker { max-failures = 1, reset-timeout = 1h }
                  snapshot-store-plugin-fallback.circuit-breaker { max-failures = 1, reset-timeout = 1h }
                }
                """);
    }

    @AfterEach
    void close() {
        ActdStore.get(system).store().close(); // the shutdown would wait for the store to end the session
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    private List<ActorRef> recovered(String prefix) throws Exception {
        var ledgers = IntStream.range(0, ENTITIES)
                .mapToObj(i -> Ledger.of(system, prefix + i))
                .toList();
        for (var ledger : ledgers) Ledger.ask(ledger, Ledger.Ask.SEQUENCE);
        return ledgers;
    }

    private static List<CompletableFuture<Object>> askAll(List<ActorRef> ledgers, Object request) {
        return ledgers.stream()
                .map(ledger ->
                        Patterns.ask(ledger, request, Duration.ofSeconds(60)).toCompletableFuture())
                .toList();
    }

    private static void assertAllContain(String text, List<CompletableFuture<Object>> replies) {
        for (var reply : replies) assertTrue(reply.join().toString().contains(text), reply.join()::toString);
    }

    private void assertRecovers(String id, String... events) throws Exception {
        assertEquals(List.of(events), Ledger.ask(Ledger.of(system, id), Ledger.Ask.EVENTS));
    }

    @Test
    void oversizedEvent_failsOnlyItsEntityAndIsNotOvertaken(ActdCluster cluster) throws Exception {
        start(cluster, "");
        var atomic = new Ledger.Write(List.of("before", OVERSIZED, "after"));
        assertAllContain("--max-request-bytes", askAll(recovered("atomic"), atomic));
        assertRecovers("atomic0");

        var ledger = Ledger.of(system, "async");
        ledger.tell(new Ledger.WriteAsync(List.of("before", OVERSIZED, "after")), ActorRef.noSender());
        var later = new Ledger.WriteAsync(List.of("later"));
        for (int i = 0; i < 100; i++) ledger.tell(later, ActorRef.noSender());
        EntityMigration.join(Patterns.gracefulStop(ledger, Duration.ofSeconds(60), later)); // the failure stops it
        assertEquals(1, Ledger.write(Ledger.of(system, "beside"), "a"));
        assertRecovers("async", "before");
    }

    @Test
    void staleWriters_doNotStopTheCurrentOnes(ActdCluster cluster) throws Exception {
        start(cluster, "");
        var stale = recovered("twice");
        var current = recovered("twice");
        for (var ledger : current) Ledger.write(ledger, "first");
        assertAllContain("another writer", askAll(stale, new Ledger.WriteAsync(List.of("lost", "lost too"))));
        for (var ledger : current) assertEquals(2, Ledger.write(ledger, "second"));
        assertRecovers("twice0", "first", "second");
    }

    @Test
    void quotaExceeded_failsOnlyThoseEntitiesOfAGroup(ActdCluster cluster, Store store) throws Exception {
        start(cluster, "");
        store.setQuota("pekko/journal/limited", 1, 0);
        store.setQuota("pekko/snapshot/free", 0, 1000);
        var limited = recovered("limited");
        var free = recovered("free");
        var refused = askAll(limited, SMALL);
        for (var reply : askAll(free, SMALL)) assertEquals(1L, reply.join());
        assertAllContain("quota exceeded", refused);
        assertAllContain("quota exceeded", askAll(free, new Ledger.Save("x".repeat(2000))));
        assertRecovers("free0", "a");
        assertRecovers("limited0");
    }

    @Test
    void fullStore_allowsRecoveriesAndLaterWrites(ActdCluster cluster, Store store) throws Exception {
        start(cluster, "");
        var ledgers = recovered("full");
        for (var ledger : ledgers) Ledger.write(ledger, "stored");
        var alarm = HttpRequest.newBuilder(URI.create(cluster.endpoints() + "/v3/maintenance/alarm"))
                .POST(HttpRequest.BodyPublishers.ofString("""
                        {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": "7"}"""))
                .version(HttpClient.Version.HTTP_1_1);
        var raised = HttpClient.newHttpClient().send(alarm.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, raised.statusCode(), raised.body());

        for (var request : List.of(new Ledger.Save("state"), new Ledger.Delete(1), SMALL)) {
            assertAllContain("space exceeded", askAll(ledgers, request));
        }
        assertRecovers("full0", "stored");
        store.cluster().alarms().forEach(store.cluster()::disarm);
        assertEquals(2, Ledger.write(Ledger.of(system, "full0"), "next"));
    }

    @Test
    void permissionOrRateLimit_doesNotStopRecoveries(ActdCluster cluster, Store store) throws Exception {
        var auth = store.auth();
        auth.addUser("root", "secret");
        auth.grantRole("root", "root");
        auth.addUser("app", "secret");
        auth.addRole("app");
        auth.grantRole("app", "app");
        auth.grantPermission("app", Keys.prefix("pekko/"), AuthAdmin.Access.READ);
        for (var keys : List.of("journal/", "journal-id/")) {
            auth.grantPermission("app", Keys.prefix("pekko/" + keys + "allowed"), AuthAdmin.Access.READWRITE);
        }
        store.setRoleQuota(RoleQuota.of("app").withMaxWriteBytesPerSecond(20_000));
        auth.enable();
        start(cluster, "actd { user = app, password = secret }");

        var denied = recovered("denied");
        assertAllContain("permission denied", askAll(denied, new Ledger.Save("state")));
        assertAllContain("permission denied", askAll(denied, SMALL));

        var ledger = Ledger.of(system, "allowed");
        assertEquals(1, Ledger.write(ledger, "x".repeat(1_000_000))); // uses the rate of the next 50 seconds
        assertAllContain("rate limit exceeded", askAll(List.of(ledger), SMALL));
        assertEquals(1L, Ledger.<Long>ask(Ledger.of(system, "allowed"), Ledger.Ask.SEQUENCE));
    }

    @Test
    void storeDoesNotRespond_opensTheBreakers(ActdCluster cluster) throws Exception {
        start(cluster, "");
        var ledgers = recovered("outage");
        cluster.leader().kill();
        var save = new Ledger.Save("state");
        var replies = List.of(askAll(ledgers.subList(0, 1), SMALL), askAll(ledgers.subList(1, 2), save));
        replies.forEach(reply -> reply.get(0).join());
        assertAllContain("circuit breaker is open", askAll(ledgers.subList(2, 3), save));
        assertAllContain("circuit breaker is open", askAll(ledgers.subList(2, 3), SMALL));
    }
}
