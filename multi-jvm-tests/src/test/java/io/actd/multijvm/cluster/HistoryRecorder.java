package io.actd.multijvm.cluster;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.check.Operation;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Records the requests and responses of all clients of a fault test; thread-safe. */
public final class HistoryRecorder {
    /** Status codes that a server uses only for requests that it did not execute. */
    private static final Set<Status.Code> REJECTION_CODES = Set.of(
            Status.Code.INVALID_ARGUMENT,
            Status.Code.NOT_FOUND,
            Status.Code.FAILED_PRECONDITION,
            Status.Code.OUT_OF_RANGE);

    /**
     * Errors that also mean that the request was not executed, although their status codes have other meanings, too.
     */
    private static final Set<String> REJECTION_TEXTS = Set.of(
            "etcdserver: too many requests",
            "etcdserver: mvcc: database space exceeded",
            EtcdError.QUOTA_EXCEEDED.text(),
            EtcdError.UNDO_CONFLICT.text());

    private final List<Operation> operations = new ArrayList<>(); // guarded by this
    private final List<Operation> earlierWrites;
    private final Set<Long> mayExpire = ConcurrentHashMap.newKeySet();
    private final AtomicInteger clients = new AtomicInteger();
    private long markNanos = System.nanoTime(); // guarded by this
    private int writesSinceMark; // guarded by this

    /** A recorder for a new cluster. */
    HistoryRecorder() {
        earlierWrites = List.of();
    }

    /** A recorder for the next test on the same cluster. The writes of earlier tests explain the earlier revisions. */
    HistoryRecorder(HistoryRecorder previous) {
        earlierWrites = previous.withEarlierWrites().stream()
                .filter(operation -> !(operation.request() instanceof RangeRequest))
                .toList();
        mayExpire.addAll(previous.mayExpire);
        clients.set(previous.clients.get());
    }

    /** Makes the call and records it. */
    CallOutcome call(int client, String server, Message request, Supplier<Message> call) {
        long begin = System.nanoTime();
        try {
            Message response = call.get();
            add(new Operation(client, server, request, begin, System.nanoTime(), new Operation.Success(response)));
            return CallOutcome.SUCCEEDED;
        } catch (StatusRuntimeException e) {
            return onFailure(client, server, request, begin, e.getStatus());
        }
    }

    /**
     * Records a failure that has just occurred, and returns whether the request was rejected or its outcome is unknown.
     */
    CallOutcome onFailure(int client, String server, Message request, long begin, Status status) {
        String why = Optional.ofNullable(status.getDescription()).orElse("");
        boolean rejected = isRejection(status);
        if (rejected) {
            add(new Operation(client, server, request, begin, System.nanoTime(), new Operation.Failure(why)));
        } else if (!(request instanceof RangeRequest)) { // a read without a response proves nothing
            add(new Operation(client, server, request, begin, Long.MAX_VALUE, new Operation.Unknown()));
        }
        return rejected ? CallOutcome.REJECTED : CallOutcome.UNKNOWN;
    }

    /** Whether the status means that the request was not executed. */
    static boolean isRejection(Status status) {
        String why = status.getDescription() + ": "; // a detail may follow the text
        return REJECTION_CODES.contains(status.getCode())
                || REJECTION_TEXTS.stream().anyMatch(text -> why.startsWith(text + ": "));
    }

    private synchronized void add(Operation operation) {
        operations.add(operation);
        if (operation.outcome() instanceof Operation.Success
                && isWrite(operation)
                && operation.callNanos() >= markNanos) {
            writesSinceMark++;
        }
    }

    /**
     * Whether the operation counts as a write. Deletes and revocations do not, because they also succeed on a full
     * disk.
     */
    private static boolean isWrite(Operation operation) {
        return operation.request() instanceof PutRequest || operation.request() instanceof TxnRequest;
    }

    /** The newest revision known to be compacted; -1 if there was no compaction. */
    synchronized long compacted() {
        return withEarlierWrites().stream()
                .filter(operation -> operation.request() instanceof CompactionRequest)
                .filter(operation -> switch (operation.outcome()) {
                    case Operation.Success succeeded -> true;
                    case Operation.Failure rejected -> rejected.reason().equals(EtcdError.COMPACTED.text());
                    case Operation.Unknown unknown -> false;
                })
                .mapToLong(operation -> ((CompactionRequest) operation.request()).getRevision())
                .max()
                .orElse(-1);
    }

    /** A new client number. */
    int nextClient() {
        return clients.getAndIncrement();
    }

    /** Notes that this lease may expire from now on. */
    void granted(long lease) {
        mayExpire.add(lease);
    }

    Set<Long> mayExpire() {
        return Set.copyOf(mayExpire);
    }

    /** The number of operations with a known outcome, which can therefore be checked. */
    public synchronized int count() {
        return (int) operations.stream()
                .filter(operation -> !(operation.outcome() instanceof Operation.Unknown))
                .count();
    }

    /** The newest revision in any response. */
    public synchronized long lastRevision() {
        return operations.stream()
                .map(Operation::outcome)
                .filter(Operation.Success.class::isInstance)
                .mapToLong(outcome -> Operation.revision(((Operation.Success) outcome).response()))
                .max()
                .orElse(1);
    }

    /** Resets {@link #writesSinceMark} to 0. */
    synchronized void mark() {
        markNanos = System.nanoTime();
        writesSinceMark = 0;
    }

    /** The number of acknowledged writes that began after the mark. */
    synchronized int writesSinceMark() {
        return writesSinceMark;
    }

    /** The operations of this test. */
    synchronized List<Operation> operations() {
        return List.copyOf(operations);
    }

    /** The operations of this test, after those of earlier tests that were no reads. */
    synchronized List<Operation> withEarlierWrites() {
        return Stream.concat(earlierWrites.stream(), operations.stream()).toList();
    }
}
