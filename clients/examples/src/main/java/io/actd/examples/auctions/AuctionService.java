package io.actd.examples.auctions;

import com.typesafe.config.ConfigFactory;
import io.actd.pekko.embedded.EmbeddedStore;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.management.javadsl.PekkoManagement;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One node of the service. It needs no code to run its member of the store: see {@code auctions.conf}. */
public final class AuctionService {
    /** This initializes logging before Pekko's threads use it. */
    private static final Logger LOG = LoggerFactory.getLogger(AuctionService.class);

    private AuctionService() {}

    /** Starts the node. The script {@code run-auctions} selects {@code auctions.conf}, and sets its variables. */
    public static void main(String[] args) {
        var config = ConfigFactory.load();
        var system = ActorSystem.create(Behaviors.empty(), "auctions", config);

        // The coordinator reads the remembered entities from the journal, and has no lease to wait for.
        EmbeddedStore.available(system).toCompletableFuture().join();

        start(system).exceptionally(failure -> {
            LOG.error("cannot listen on port {}", config.getInt("auctions.http-port"), failure);
            system.terminate();
            return null;
        });
    }

    /** Starts the actors and the HTTP server. The store must be available. */
    static CompletionStage<ServerBinding> start(ActorSystem<?> system) {
        var sharding = ClusterSharding.get(system);
        sharding.init(Entity.of(Auction.TYPE, Auction::create));
        ShardedDaemonProcess.get(system)
                .init(ResultsWorker.Command.class, "results", ResultsWorker.MAX_WORKERS, ResultsWorker::create);
        ClusterSingleton.get(system).init(SingletonActor.of(Janitor.create(), "janitor"));

        var config = system.settings().config();
        return Http.get(system)
                .newServerAt(config.getString("auctions.http-host"), config.getInt("auctions.http-port"))
                .bind(new AuctionRoutes(sharding)
                        .routes()
                        .orElse(PekkoManagement.get(system).getRoutes()));
    }
}
