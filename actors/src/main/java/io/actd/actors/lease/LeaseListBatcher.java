package io.actd.actors.lease;

import io.actd.actors.api.ResponseCallback;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Batches {@link Lessor.ListLeases} requests: one list is built at a time, and the requests that arrive meanwhile share
 * the next one. Confined to the {@link Lessor}.
 */
final class LeaseListBatcher {
    private final LessorLeadership leadership;
    private final LeaseListings listings;
    private final ActorRef<Lessor.Command> lessor;
    private final List<ResponseCallback> waiting = new ArrayList<>();
    private boolean building;

    LeaseListBatcher(LessorLeadership leadership, LeaseListings listings, ActorRef<Lessor.Command> lessor) {
        this.leadership = leadership;
        this.listings = listings;
        this.lessor = lessor;
    }

    void add(ResponseCallback callback) {
        waiting.add(callback);
        if (!building) build();
    }

    void onListed() {
        building = false;
        if (!waiting.isEmpty()) build();
    }

    /** Rejects the waiting requests; those of the list that is being built still get it. */
    void rejectAll(EtcdError error) {
        waiting.forEach(callback -> callback.complete(Outcome.failure(error)));
        waiting.clear();
    }

    private void build() {
        var batch = new ArrayDeque<>(waiting);
        waiting.clear();
        building = true;
        var leases = leadership.leases();
        listings.listLeases(leases == null ? null : leases.all(), outcome -> {
            try {
                // A completed call refers to its encoded response, which no memory budget counts once it is sent.
                while (!batch.isEmpty()) batch.remove().complete(outcome);
            } finally {
                lessor.tell(Lessor.Listed.INSTANCE);
            }
        });
    }
}
