package io.actd.extensions.timetravel.tool;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.ClientCommand.Range;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.extensions.timetravel.FirstEvents;
import io.actd.extensions.timetravel.UndoChanges;
import io.actd.grpc.client.RpcException;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An undo that this process plans, and applies with ordinary transactions. It serves the cases that the {@code Undo}
 * request cannot express: a state from a backup, filters, protected keys, and several prefixes. Each transaction
 * requires that its keys still have the mod revisions of the preview. The plan is kept in temporary files. Not
 * thread-safe.
 */
final class TxnUndo implements AutoCloseable {
    // These fit into the defaults of --max-txn-ops and --max-request-bytes.
    private static final int STEP_KEYS = 128;
    private static final int STEP_BYTES = 1 << 20;

    private final ClientCommand command;
    private final Duration timeout;
    private final MessageFile<Event> deletes = new MessageFile<>(Event.parser());
    private final MessageFile<Event> puts = new MessageFile<>(Event.parser());
    private final Map<Long, Boolean> leaseExists = new HashMap<>();

    TxnUndo(ClientCommand command, Duration timeout) {
        this.command = command;
        this.timeout = timeout;
    }

    /**
     * Compares old keys with those that the cluster has now, and returns what a dry run of {@code Undo} would. Call it
     * once.
     */
    UndoResponse plan(
            History.Keys old, List<Range> ranges, ChangeFilter filter, long maxEvents, boolean allowProtected) {
        var events = new FirstEvents(maxEvents);
        var protection = new ProtectionCheck(command);
        var changes = new UndoChanges(id -> leaseExists.computeIfAbsent(id, this::hasLease), event -> {
            if (!allowProtected) protection.add(event.getKv());
            events.add(event);
            var current = KeyValue.newBuilder().setModRevision(event.getPrevKv().getModRevision());
            (event.getType() == Event.EventType.DELETE ? deletes : puts)
                    .add(event.toBuilder().setPrevKv(current).build());
        });
        var live = new ClusterHistory(command).keys(null, ranges, List.of());
        try (var progress = new ProgressBar("comparing", Unit.KEYS, 0)) {
            filter.merge(old.keyValues(), live.keyValues(), (earlier, later) -> {
                changes.compare(earlier, later);
                progress.add(1);
            });
        }
        protection.finish();
        var preview = changes.counts().addAllEvents(events.list());
        preview.getHeaderBuilder().setRevision(live.revision());
        return preview.build();
    }

    private boolean hasLease(long id) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        return command.call(LeaseGrpc.getLeaseTimeToLiveMethod(), request).getTTL() >= 0;
    }

    /** Returns the planned changes. The deletes come first, so that they make room within a quota. */
    PeekingIterator<Event> changes() {
        return Iterators.peekingIterator(Iterators.concat(deletes.iterator(false), puts.iterator(false)));
    }

    int countSteps() {
        int steps = 0;
        for (var changes = changes(); changes.hasNext(); steps++) nextStep(changes);
        return steps;
    }

    private static List<Event> nextStep(PeekingIterator<Event> changes) {
        var step = new ArrayList<Event>();
        for (long bytes = 0; changes.hasNext() && step.size() < STEP_KEYS; step.add(changes.next())) {
            var kv = Objects.requireNonNull(changes.peek()).getKv();
            bytes += 2L * kv.getKey().size() + kv.getValue().size(); // the comparison repeats the key
            if (bytes > STEP_BYTES && !step.isEmpty()) break;
        }
        return step;
    }

    /**
     * Applies the next of the {@link #changes} in one transaction, and returns their numbers.
     *
     * @throws RpcException also if a key has changed since the preview
     */
    UndoResponse applyStep(PeekingIterator<Event> changes) {
        var txn = TxnRequest.newBuilder();
        var counts = UndoResponse.newBuilder();
        for (var change : nextStep(changes)) {
            var kv = change.getKv();
            long modRevision = change.getPrevKv().getModRevision();
            txn.addCompareBuilder()
                    .setKey(kv.getKey())
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(modRevision);
            var operation = txn.addSuccessBuilder();
            if (change.getType() == Event.EventType.DELETE) {
                operation.getRequestDeleteRangeBuilder().setKey(kv.getKey());
                counts.setDeleted(counts.getDeleted() + 1);
                continue;
            }
            operation
                    .getRequestPutBuilder()
                    .setKey(kv.getKey())
                    .setValue(kv.getValue())
                    .setLease(kv.getLease());
            if (modRevision == 0) counts.setCreated(counts.getCreated() + 1);
            else counts.setUpdated(counts.getUpdated() + 1);
        }
        var response = command.client().call(KVGrpc.getTxnMethod(), txn.build(), timeout);
        if (response.getSucceeded()) {
            return counts.setHeader(response.getHeader()).build();
        }
        var key = txn.getCompareList().stream()
                .filter(this::isStale)
                .findFirst()
                .map(compare -> ": " + GoText.quote(compare.getKey()) + " has changed");
        throw new RpcException(Code.ABORTED, EtcdError.UNDO_CONFLICT.text() + key.orElse(""));
    }

    private boolean isStale(Compare compare) {
        var request = RangeRequest.newBuilder().setKey(compare.getKey()).setKeysOnly(true);
        var found = command.call(KVGrpc.getRangeMethod(), request.build()).getKvsList();
        return compare.getModRevision()
                != (found.isEmpty() ? 0 : found.getFirst().getModRevision());
    }

    @Override
    public void close() {
        try (deletes) {
            puts.close();
        }
    }
}
