package io.actd.examples.auctions;

import io.actd.client.Bytes;
import io.actd.pekko.persistence.ActdProjection;
import io.actd.pekko.persistence.ActdReadJournal;
import io.actd.pekko.persistence.ProjectionTransaction;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;

/** A projection that keeps the status of each auction, and the number of bids of each bidder, in ordinary keys. */
final class Results {
    private Results() {}

    static Behavior<Void> create(ActorSystem<?> system, int minSlice, int maxSlice) {
        return ActdProjection.exactlyOnce(
                ProjectionId.of("results", minSlice + "-" + maxSlice),
                EventSourcedProvider.<Auction.Event>eventsBySlices(
                        system, ActdReadJournal.IDENTIFIER, Auction.TYPE.name(), minSlice, maxSlice),
                Results::process);
    }

    private static void process(ProjectionTransaction transaction, EventEnvelope<Auction.Event> envelope) {
        var id = PersistenceId.extractEntityId(envelope.persistenceId());
        var status = "results/auctions/" + id;
        switch (envelope.event()) {
            case Auction.Opened opened -> transaction.put(status, "open until " + opened.deadline());
            case Auction.BidPlaced bid -> {
                transaction.put(status, bid.bidder() + " bids " + bid.amount());
                // All workers update this key. If two conflict, one of them runs again.
                var count = "results/bids/" + bid.bidder();
                transaction.put(
                        count,
                        Bytes.of(transaction.get(count).map(Bytes::asLong).orElse(0L) + 1));
            }
            case Auction.Closed closed -> {
                transaction.put(status, "sold to " + closed.winner() + " for " + closed.price());
                transaction.put(Janitor.CLOSED + id, envelope.persistenceId());
            }
        }
    }
}
