package io.actd.multijvm.load;

import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import io.actd.testkit.check.KvHash;
import io.actd.testkit.check.LeaseExpiryChecker;
import io.actd.testkit.check.MvccModel;
import io.actd.testkit.check.Operation;
import io.actd.testkit.check.QuotaChecker;
import io.actd.testkit.check.RevisionOrderChecker;
import io.actd.testkit.check.WindowedLinearizabilityChecker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs all checkers on the history that the clients of a fault test recorded. */
public final class HistoryVerifier {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    /**
     * The delay allowed for a lease's expiry: an election timeout, plus a second for a busy host.
     */
    private static final Duration GRACE = Duration.ofMillis(Integer.getInteger("faults.grace", 2_000));

    private static final int WINDOW_OPERATIONS = 20;
    private static final int MAX_WINDOWS = 1_000;

    private final History history;
    private final MvccModel model;
    private final List<String> problems = new ArrayList<>();
    private final String summary;
    private final int leaderChanges;
    private final int windows;
    private final long compacted;

    private HistoryVerifier(Load load, History history) {
        this.history = history;
        this.model = replay(history.log());
        RevisionOrderChecker.check(history).forEach(violation -> problems.add(violation.toString()));
        WindowedLinearizabilityChecker.Result search =
                WindowedLinearizabilityChecker.sample(history, WINDOW_OPERATIONS, MAX_WINDOWS);
        this.windows = search.windows();
        problems.addAll(search.failures());
        QuotaChecker.check(history.log(), load.usages()).forEach(violation -> problems.add(violation.toString()));
        problems.addAll(load.leases().violations(history));
        problems.addAll(load.problemsOfJetcd(history.log()));
        LeaseExpiryChecker.Result lateness =
                load.leases().checkLateness(history, ELECTION_TIMEOUT, GRACE.plus(load.leaseDelay()), load.endNanos());
        // etcd 3.4 resets the TTL of every lease at each election (spec L-6).
        if (ServerUnderTest.underTest() == ServerUnderTest.ACTD) {
            lateness.violations().forEach(violation -> problems.add(violation.toString()));
        }
        this.leaderChanges = lateness.leaderChanges();
        this.compacted = load.recorder().compacted();
        List<Operation> operations = load.recorder().ofThisTest();
        long unknown = operations.stream()
                .filter(operation -> operation.outcome() instanceof Operation.Unknown)
                .count();
        long begin = operations.stream().mapToLong(Operation::callNanos).min().orElse(0);
        this.summary =
                "%d operations, %d without response, %d revisions, compacted to %d, %d ms without a write, %d leases expired, %d ms overdue, checked in %d ms"
                        .formatted(
                                operations.size(),
                                unknown,
                                lastRevision(),
                                compacted,
                                load.recorder().longestWriteGapNanos(begin, load.endNanos()) / 1_000_000,
                                load.leases().expiredCount(),
                                lateness.maxDelayNanos() / 1_000_000,
                                (System.nanoTime() - load.endNanos()) / 1_000_000);
    }

    /** Stops the load and checks its history. */
    public static HistoryVerifier verify(Load load) {
        return new HistoryVerifier(load, load.finish());
    }

    /** Describes each violation; empty if there was none. */
    public List<String> problems() {
        return List.copyOf(problems);
    }

    /** The number of leader changes during the lifetimes of expired leases. */
    public int leaderChanges() {
        return leaderChanges;
    }

    /** The number of windows of the history that {@link WindowedLinearizabilityChecker} has checked. */
    public int windows() {
        return windows;
    }

    /** The numbers of operations, revisions, leases and so on, for the log. */
    public String summary() {
        return summary;
    }

    /** The newest revision, at which all members must agree. */
    public long lastRevision() {
        List<Event> log = history.log();
        return log.isEmpty() ? 1 : log.get(log.size() - 1).getKv().getModRevision();
    }

    /** The correct HashKV at {@link #lastRevision} (spec MT-15). */
    public int hash() {
        return KvHash.of(model, compacted);
    }

    /** The compacted revision; -1 if there was no compaction. */
    public long compacted() {
        return compacted;
    }

    /** All key-values at {@link #lastRevision}. */
    public List<KeyValue> keyValues() {
        return model.keyValues(KeyRange.ZERO, KeyRange.ZERO, lastRevision());
    }

    /** Every event since revision 2. */
    public List<Event> log() {
        return history.log();
    }

    /** The events after the compacted revision. */
    public List<Event> logAfterCompaction() {
        return history.log().stream()
                .filter(event -> event.getKv().getModRevision() > compacted)
                .toList();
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
        if (!revision.isEmpty()) {
            model.append(revision);
        }
        return model;
    }
}
