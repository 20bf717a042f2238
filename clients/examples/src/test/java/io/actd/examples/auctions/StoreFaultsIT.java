package io.actd.examples.auctions;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import io.actd.client.KeyValue;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdMember;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Polling;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs one node of the auction service against three members of the store, whose leader fails between bids. */
@ActdTest(members = 3)
@Tag("slow")
class StoreFaultsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(Integer.getInteger("actd.timeout", 180));
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static ActorSystem<Void> system;
    private static String serviceUrl;

    @BeforeAll
    static void startService(ActdCluster cluster) {
        var config = ConfigFactory.parseMap(Map.of("actd.endpoints", cluster.endpoints()))
                .withFallback(ConfigFactory.parseResources("external-store.conf"));
        system = ActorSystem.create(Behaviors.empty(), "auctions", ConfigFactory.load(config));
        var node = Cluster.get(system);
        node.manager().tell(Join.create(node.selfMember().address()));
        var binding = AuctionService.start(system).toCompletableFuture().join();
        serviceUrl = "http://127.0.0.1:" + binding.localAddress().getPort();
    }

    @AfterAll
    static void stopService() {
        HTTP.shutdownNow();
        if (system == null) return;
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }

    @Test
    void leaderKilled_eachBidCountsOnce(ActdCluster cluster) {
        assertEachBidCountsOnce(cluster, "alice", ActdMember::kill);
    }

    @Test
    void leaderPaused_eachBidCountsOnce(ActdCluster cluster) {
        assertEachBidCountsOnce(cluster, "bob", ActdMember::pause);
    }

    @Test
    void leaderPartitioned_eachBidCountsOnce(ActdCluster cluster) {
        assertEachBidCountsOnce(cluster, "carol", ActdMember::partition);
    }

    private static void assertEachBidCountsOnce(ActdCluster cluster, String bidder, Consumer<ActdMember> fault) {
        var auction = post("/auctions?seconds=3600").body().strip();
        bid(auction, bidder, 1);
        fault.accept(cluster.leader());
        bid(auction, bidder, 2);
        cluster.heal();
        bid(auction, bidder, 3);

        try (var store = Store.connect(Settings.of(cluster.endpoints()).withTimeout(TIMEOUT))) {
            Polling.await("the projection of the last bid", TIMEOUT, RETRY_INTERVAL, () -> store.get(
                            "results/auctions/" + auction)
                    .map(KeyValue::asString)
                    .filter((bidder + " bids 3")::equals));
            assertEquals(3, store.get("results/bids/" + bidder).orElseThrow().asLong());
        }
    }

    /** The service rejects the bid if an earlier attempt with an unknown outcome has placed it. */
    private static void bid(String auction, String bidder, int amount) {
        var response = post("/auctions/" + auction + "?bidder=" + bidder + "&amount=" + amount);
        if (response.statusCode() != 200) assertEquals("the highest bid is " + amount + "\n", response.body());
    }

    /** Repeats the request until its outcome is known. */
    private static HttpResponse<String> post(String path) {
        var request = HttpRequest.newBuilder(URI.create(serviceUrl + path))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        return Polling.await("a response to " + path, TIMEOUT, RETRY_INTERVAL, () -> {
            var response = HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                    .join();
            return response.statusCode() == 503 ? Optional.empty() : Optional.of(response);
        });
    }
}
