package io.actd.testkit.check;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Verifies a history by the order of its revisions, instead of searching for an order.
 *
 * <p>The log gives the order of all writes, also of those with unknown outcome, because each put has a unique value.
 * The writes are replayed on a {@link MvccModel}; each event, each response and the real time of each call must fit.
 * This takes O(n log n) plus the time of the model's reads.
 */
public final class RevisionOrderChecker {
    private static final int MAX_VIOLATIONS = 3;

    private final History history;
    private final MvccModel model = new MvccModel();
    private final List<Violation> violations = new ArrayList<>();
    private final RevisionTimeline completed;
    private final Map<Long, Operation> writeAt = new HashMap<>();
    private final Map<Long, List<Operation>> othersAt = new TreeMap<>();

    /** A value has several operations only if a refused write or a Lock call is repeated. */
    private final ListMultimap<ByteString, Operation> byValue = ArrayListMultimap.create();

    private final UnknownDeletes unknownDeletes = new UnknownDeletes();
    private final Set<Operation> executed = new HashSet<>();
    private final Set<ByteString> putsInLog = new HashSet<>();
    private long latestCall = Long.MIN_VALUE; // of all writes up to the model's revision

    private RevisionOrderChecker(History history) {
        this.history = history;
        this.completed = RevisionTimeline.completed(history);
    }

    /**
     * Returns the violations found; none if the history is linearizable with exactly-once writes. Stops replaying after
     * three.
     */
    public static List<Violation> check(History history) {
        return new RevisionOrderChecker(history).run();
    }

    private List<Violation> run() {
        history.log().stream()
                .filter(event -> event.getType() == Event.EventType.PUT)
                .forEach(event -> putsInLog.add(identity(event)));
        history.operations().forEach(this::classify);
        checkReadsAt(1);
        for (List<Event> revision : splitLog()) {
            if (violations.size() >= MAX_VIOLATIONS) return violations;
            replay(revision);
            checkReadsAt(model.revision());
        }
        writeAt.forEach((revision, write) -> {
            if (revision < 2 || revision > model.revision()) { // spec R-1: the first change makes revision 2
                report(Rule.NO_LOST_WRITE, "not in the log up to " + model.revision() + ", acknowledged: " + write);
            }
        });
        othersAt.values()
                .forEach(reads -> reads.forEach(read ->
                        report(Rule.NOT_FROM_THE_FUTURE, "log ends at " + model.revision() + ", returned: " + read)));
        checkSessions();
        RevisionTimeline compactions = RevisionTimeline.requestedCompactions(history);
        violations.addAll(RevisionErrorChecker.check(history, completed, compactions));
        history.watches().forEach(watch -> violations.addAll(WatchChecker.check(history.log(), compactions, watch)));
        return violations;
    }

    private void classify(Operation operation) {
        switch (operation.outcome()) {
            case Operation.Success success -> classify(operation, success.response());
            case Operation.Unknown unknown -> {
                if (values(operation.request()).stream().noneMatch(putsInLog::contains)) unknownDeletes.add(operation);
            }
            case Operation.Failure failure -> {}
        }
        for (ByteString value : values(operation.request())) byValue.put(value, operation);
    }

    private void classify(Operation operation, Message response) {
        long revision = Operation.revision(response);
        if (Operation.modifiedStore(response)) {
            Operation other = writeAt.putIfAbsent(revision, operation);
            if (other != null) report(Rule.ONE_WRITE_PER_REVISION, revision + ": " + other + " and " + operation);
        } else {
            othersAt.computeIfAbsent(revision, key -> new ArrayList<>()).add(operation);
        }
    }

    private List<List<Event>> splitLog() {
        List<List<Event>> revisions = new ArrayList<>();
        long last = 1;
        for (Event event : history.log()) {
            long revision = event.getKv().getModRevision();
            if (revision == last + 1) {
                revisions.add(new ArrayList<>());
                last++;
            }
            if (revision != last || revisions.isEmpty()) {
                report(Rule.LOG_ORDER, "after " + last + " comes " + event);
                return revisions;
            }
            revisions.get(revisions.size() - 1).add(event);
        }
        return revisions;
    }

    private void replay(List<Event> events) {
        long revision = model.revision() + 1;
        Optional<Operation> writer = writer(revision, events);
        if (writer.isEmpty()) {
            report(Rule.NO_ORPHAN_REVISION, revision + ": " + events);
            model.append(events);
            return;
        }
        Operation write = writer.get();
        MvccModel.Applied applied = model.evaluate(write.request());
        if (!applied.events().equals(events)) {
            report(
                    Rule.CORRECT_EVENTS,
                    revision + ": " + events + " but expected " + applied.events() + " of " + write);
        }
        if (write.outcome() instanceof Operation.Failure) report(Rule.NO_REJECTED_WRITE, revision + ": " + write);
        if (!unknownDeletes.has(write) && !executed.add(write)) {
            report(Rule.AT_MOST_ONCE, "again at " + revision + ": " + write);
        }
        model.append(events);
        checkResponse(write, applied.response());
        if (completed.before(write.callNanos()) >= revision) {
            report(Rule.NOT_STALE, "revision complete before its write began: " + write);
        }
        latestCall = Math.max(latestCall, write.callNanos());
        checkNotFromFuture(write);
    }

    /**
     * Finds the operation that made these events: an acknowledged write, a lease revocation, or a write of unknown
     * outcome.
     */
    private Optional<Operation> writer(long revision, List<Event> events) {
        Operation acknowledged = writeAt.get(revision);
        if (acknowledged != null) return Optional.of(acknowledged);
        // One of the revocations that returned this revision may have made it, if the revision was not complete at its
        // call. Of several, the earliest call is the easiest to fit. The others found nothing left to delete.
        Optional<Operation> revoked = othersAt.getOrDefault(revision, List.of()).stream()
                .filter(other -> other.request() instanceof LeaseRevokeRequest)
                .filter(other -> completed.before(other.callNanos()) < revision && produces(other, events))
                .min(Comparator.comparingLong(Operation::callNanos));
        if (revoked.isPresent()) {
            othersAt.getOrDefault(revision, List.of()).remove(revoked.get());
            return revoked;
        }
        for (Event event : events) {
            List<Operation> owners = byValue.get(identity(event));
            if (event.getType() == Event.EventType.PUT && !owners.isEmpty()) {
                return owners.stream()
                        .filter(owner -> !executed.contains(owner) && !(owner.outcome() instanceof Operation.Failure))
                        .findFirst()
                        .or(() -> unknownWriter(revision, events)) // only an undo may write a value again
                        .or(() -> Optional.of(owners.getLast()));
            }
        }
        return unknownWriter(revision, events);
    }

    private Optional<Operation> unknownWriter(long revision, List<Event> events) {
        return unknownDeletes.findWriter(
                revision,
                operation -> completed.before(operation.callNanos()) < revision && produces(operation, events),
                expiry(events));
    }

    /** An expired lease counts as revoked by an unknown client at any time. */
    private Optional<Operation> expiry(List<Event> events) {
        long lease = model.lease(events.get(0).getKv().getKey());
        if (!history.expirableLeases().contains(lease)) return Optional.empty();
        LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(lease).build();
        return Optional.of(Operation.unknown(-1, revoke, Long.MIN_VALUE));
    }

    /** Checks the revisions in the responses of each member to each client, in the order of the calls. */
    private void checkSessions() {
        Map<Session, Long> seen = new HashMap<>();
        history.operations().stream()
                .filter(operation -> operation.outcome() instanceof Operation.Success)
                .sorted(Comparator.comparingLong(Operation::callNanos))
                .forEach(operation -> {
                    Session session = new Session(operation.client(), operation.server());
                    long revision = operation.outcome() instanceof Operation.Success success
                            ? Operation.revision(success.response())
                            : 0;
                    long before = seen.merge(session, revision, Math::max);
                    if (operation.isSerializable() && revision < before) {
                        report(Rule.MONOTONIC_SESSION, "after " + before + ": " + operation);
                    }
                });
    }

    private record Session(int client, String server) {}

    private boolean produces(Operation operation, List<Event> events) {
        return model.evaluate(operation.request()).events().equals(events);
    }

    private void checkReadsAt(long revision) {
        List<Operation> reads = othersAt.remove(revision);
        if (reads == null) return;
        for (Operation read : reads) {
            MvccModel.Applied applied = model.evaluate(read.request());
            if (!applied.events().isEmpty()) {
                report(Rule.NO_LOST_WRITE, "returned without a change at " + revision + ": " + read);
            } else {
                checkResponse(read, applied.response());
            }
            if (!read.isSerializable() && completed.before(read.callNanos()) > revision) {
                report(Rule.NOT_STALE, "older than what was complete: " + read);
            }
            checkNotFromFuture(read);
        }
    }

    private void checkResponse(Operation operation, Message expected) {
        if (operation.outcome() instanceof Operation.Success success) {
            Message actual = withoutIds(success.response());
            if (!actual.equals(expected)) report(Rule.CORRECT_RESPONSE, "expected " + expected + " for " + operation);
        }
    }

    private void checkNotFromFuture(Operation operation) {
        if (latestCall > operation.returnNanos()) {
            report(Rule.NOT_FROM_THE_FUTURE, "shows a write called after it returned: " + operation);
        }
    }

    private static Message withoutIds(Message response) {
        var header = response.getDescriptorForType().findFieldByName("header");
        ResponseHeader revisionOnly = ResponseHeader.newBuilder()
                .setRevision(Operation.revision(response))
                .build();
        return response.toBuilder().setField(header, revisionOnly).build();
    }

    /** A put without a value, such as that of a lock, must have a unique key instead. */
    private static ByteString identity(Event event) {
        var written = event.getKv();
        return written.getValue().isEmpty() ? written.getKey() : written.getValue();
    }

    private static List<ByteString> values(Message request) {
        List<ByteString> values = new ArrayList<>();
        if (request instanceof PutRequest put) {
            values.add(put.getValue().isEmpty() ? put.getKey() : put.getValue());
        } else if (request instanceof TxnRequest txn) {
            for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
                for (RequestOp op : branch) {
                    if (op.hasRequestPut()) values.addAll(values(op.getRequestPut()));
                    if (op.hasRequestTxn()) values.addAll(values(op.getRequestTxn()));
                }
            }
        }
        return values;
    }

    private void report(Rule rule, String evidence) {
        violations.add(new Violation(rule, evidence));
    }
}
