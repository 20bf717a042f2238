package io.actd.examples.auctions;

import static org.apache.pekko.http.javadsl.server.PathMatchers.segment;
import static org.apache.pekko.http.javadsl.unmarshalling.StringUnmarshallers.INTEGER;
import static org.apache.pekko.http.javadsl.unmarshalling.StringUnmarshallers.LONG;

import java.time.Duration;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.japi.function.Function;
import org.apache.pekko.pattern.StatusReply;

/**
 * The HTTP API. The status 409 means that a bid was rejected, and 503 that the outcome is unknown.
 *
 * <pre>
 * POST /auctions?seconds=60                  opens an auction, and returns its ID
 * POST /auctions/ID?bidder=alice&amp;amount=10   places a bid
 * </pre>
 */
final class AuctionRoutes extends AllDirectives {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final ClusterSharding sharding;

    AuctionRoutes(ClusterSharding sharding) {
        this.sharding = sharding;
    }

    Route routes() {
        return concat(
                path("auctions", () -> post(this::open)),
                path(segment("auctions").slash(segment()), id -> post(() -> bid(id))));
    }

    /** The service chooses the ID, so that the ID of a deleted auction is never used again. */
    private Route open() {
        var id = UUID.randomUUID().toString();
        return parameter(
                INTEGER,
                "seconds",
                seconds -> ask(id, replyTo -> new Auction.Open(Duration.ofSeconds(seconds), replyTo)));
    }

    private Route bid(String id) {
        return parameter(
                "bidder",
                bidder -> parameter(
                        LONG, "amount", amount -> ask(id, replyTo -> new Auction.Bid(bidder, amount, replyTo))));
    }

    private Route ask(String id, Function<ActorRef<StatusReply<String>>, Auction.Command> command) {
        return onComplete(sharding.entityRefFor(Auction.TYPE, id).ask(command, TIMEOUT), result -> {
            if (result.isFailure()) return complete(StatusCodes.SERVICE_UNAVAILABLE, "the auction did not respond\n");
            var reply = result.get();
            return reply.isSuccess()
                    ? complete(reply.getValue() + "\n")
                    : complete(StatusCodes.CONFLICT, reply.getError().getMessage() + "\n");
        });
    }
}
