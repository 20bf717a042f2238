package io.actd.multijvm.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerProcess;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.TestSize;
import io.actd.testkit.check.ExpiringPuts;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import io.actd.testkit.check.KvHash;
import io.actd.testkit.check.LeaseChecker;
import io.actd.testkit.check.LeaseHistory;
import io.actd.testkit.check.MvccModel;
import io.actd.testkit.check.QuotaChecker;
import io.actd.testkit.check.RevisionOrderChecker;
import io.actd.testkit.check.WindowedLinearizabilityChecker;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Runs all checkers on the history that the clients of a fault test recorded. */
final class HistoryVerifier {
    private static final int WINDOW_OPERATIONS = 20;
    private static final int MAX_WINDOWS = TestSize.of(200, 1_000);

    private final Load load;
    private final History history;
    private final MvccModel model;
    private final List<LeaseHistory> leases;
    private final long compacted;

    /** Stops the load. All members must be running. */
    HistoryVerifier(Load load) {
        var recorded = load.finish();
        this.load = load;
        this.history = ExpiringPuts.resolve(recorded);
        this.model = replay(history.log());
        this.leases = Stream.concat(
                        load.leases().histories(), ExpiringPuts.leases(recorded.operations(), recorded.log()).stream())
                .toList();
        this.compacted = load.recorder().compacted();
    }

    /** Describes each violation of a guarantee. */
    List<String> problems() {
        return Stream.of(
                        RevisionOrderChecker.check(history),
                        WindowedLinearizabilityChecker.sample(
                                        history, load.startRevision(), WINDOW_OPERATIONS, MAX_WINDOWS)
                                .failures(),
                        QuotaChecker.check(history.log(), load.usages()),
                        LeaseChecker.check(history, leases, 1),
                        List.copyOf(load.leases().violations))
                .flatMap(List::stream)
                .map(Object::toString)
                .toList();
    }

    /**
     * Asserts that the member has the keys, the hash (spec MT-15) and the events that follow from what the clients saw.
     */
    void assertStoredBy(ServerProcess member) {
        long revision = model.revision();
        var events = history.log().stream()
                .filter(event -> event.getKv().getModRevision() > compacted)
                .toList();
        try (var client = member.connect();
                var watch = client.watch()) {
            var all = Await.retry("a read at " + member, () -> client.all(revision));
            assertEquals(
                    model.keyValues(KeyRange.ZERO, KeyRange.ZERO, revision), all.getKvsList(), "keys of " + member);
            var hash = Await.retry("the hash of " + member, () -> client.hashKv(revision));
            assertEquals(KvHash.of(model, compacted), hash.getHash(), "hash of " + member);
            watch.createForAll(Math.max(1, compacted + 1));
            Await.count(
                    "events at " + member, events.size(), () -> watch.events(0).size());
            assertEquals(events, watch.events(0).subList(0, events.size()), "events of " + member);
        }
    }

    /** The size of the history, for the log. */
    String summary() {
        int operations = load.recorder().operations().size();
        return "%d operations, %d without a response, %d revisions, %d leases, overdue rounds %s"
                .formatted(
                        operations,
                        operations - load.recorder().count(),
                        model.revision() - load.startRevision() + 1,
                        leases.size(),
                        new TreeSet<>(load.leases().overdueRounds));
    }

    private static MvccModel replay(List<Event> log) {
        MvccModel model = new MvccModel();
        List<Event> revision = new ArrayList<>();
        for (Event event : log) {
            if (event.getKv().getModRevision() > model.revision() + 1) {
                model.append(revision);
                revision.clear();
            }
            revision.add(event);
        }
        if (!revision.isEmpty()) model.append(revision);
        return model;
    }
}
