package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseRevokeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * A simple model of the MVCC store, written from the specification. It keeps every event in order.
 *
 * <p>It supports only what the histories need: it does not sort or filter, leases live until they are revoked, and
 * nothing is compacted.
 */
public final class MvccModel {
    private final TreeMap<ByteString, List<Event>> history = new TreeMap<>(KeyRange.ORDER);
    private final List<List<Event>> byRevision = new ArrayList<>();
    private final TreeMap<ByteString, KeyValue> live = new TreeMap<>(KeyRange.ORDER); // the newest key-values

    /** The response to a request, with only the revision in its header, and the events that the request produces. */
    public record Applied(Message response, List<Event> events) {
        /** The result of a request that names a future revision, or of an undo whose guard fails. */
        static final Applied REJECTED = new Applied(Empty.getDefaultInstance(), List.of());
    }

    /** The store revision (spec R-1). */
    public long revision() {
        return byRevision.size() + 1L;
    }

    /** The events of one revision, from 2 on, in order. */
    public List<Event> events(long revision) {
        return byRevision.get((int) revision - 2);
    }

    /** Executes the request and keeps its changes. */
    public Applied apply(Message request) {
        Applied applied = evaluate(request);
        if (!applied.events().isEmpty()) append(applied.events());
        return applied;
    }

    /** Adds one revision made of these events. */
    public void append(List<Event> events) {
        byRevision.add(List.copyOf(events));
        for (Event event : events) {
            KeyValue keyValue = event.getKv();
            history.computeIfAbsent(keyValue.getKey(), key -> new ArrayList<>()).add(event);
            if (event.getType() == Event.EventType.PUT) live.put(keyValue.getKey(), keyValue);
            else live.remove(keyValue.getKey());
        }
    }

    /** The lease of the key's newest key-value; 0 if there is none. */
    public long lease(ByteString key) {
        KeyValue keyValue = live.get(key);
        return keyValue == null ? 0 : keyValue.getLease();
    }

    /** Returns the result of the request in the current state, without keeping its changes. */
    public Applied evaluate(Message request) {
        Execution execution = new Execution();
        Message response = execution.run(request);
        return execution.rejected ? Applied.REJECTED : new Applied(response, execution.events);
    }

    /** The key-values of a range at a revision, ascending by key (spec RG-5). */
    public List<KeyValue> keyValues(ByteString start, ByteString end, long atRevision) {
        var keys = (atRevision >= revision() ? live : history).navigableKeySet().tailSet(start);
        List<KeyValue> keyValues = new ArrayList<>();
        for (var key : keys) {
            if (!KeyRange.contains(start, end, key)) break;
            latest(history.getOrDefault(key, List.of()), atRevision, keyValues);
        }
        return keyValues;
    }

    private static void latest(List<Event> changes, long atRevision, List<KeyValue> into) {
        for (int i = changes.size() - 1; i >= 0; i--) {
            Event change = changes.get(i);
            if (change.getKv().getModRevision() <= atRevision) {
                if (change.getType() == Event.EventType.PUT) into.add(change.getKv());
                return;
            }
        }
    }

    /** The execution of one request, which sees the store and its own changes so far. */
    private final class Execution {
        private final long begin = revision();
        private final List<Event> events = new ArrayList<>();
        private boolean rejected;

        Message run(Message request) {
            return switch (request) {
                case PutRequest put -> put(put);
                case RangeRequest range -> range(range);
                case DeleteRangeRequest delete -> delete(delete);
                case TxnRequest txn -> txn(txn);
                case UndoRequest undo -> undo(undo);
                case LeaseRevokeRequest revoke -> revoke(revoke);
                case CompactionRequest compaction -> compacted();
                default ->
                    throw new IllegalArgumentException(
                            request.getDescriptorForType().getName());
            };
        }

        private List<KeyValue> current(ByteString start, ByteString end) {
            TreeMap<ByteString, KeyValue> keyValues = new TreeMap<>(KeyRange.ORDER);
            keyValues(start, end, begin).forEach(keyValue -> keyValues.put(keyValue.getKey(), keyValue));
            for (Event event : events) {
                ByteString key = event.getKv().getKey();
                if (event.getType() == Event.EventType.DELETE) keyValues.remove(key);
                else if (KeyRange.contains(start, end, key)) keyValues.put(key, event.getKv());
            }
            return List.copyOf(keyValues.values());
        }

        private ResponseHeader header() {
            long revision = events.isEmpty() ? begin : begin + 1; // spec H-2, R-8
            return ResponseHeader.newBuilder().setRevision(revision).build();
        }

        PutResponse put(PutRequest request) {
            List<KeyValue> before = current(request.getKey(), ByteString.EMPTY);
            KeyValue.Builder keyValue = KeyValue.newBuilder()
                    .setKey(request.getKey())
                    .setValue(request.getValue())
                    .setLease(request.getLease())
                    .setCreateRevision(
                            before.isEmpty() ? begin + 1 : before.get(0).getCreateRevision())
                    .setModRevision(begin + 1)
                    .setVersion(before.isEmpty() ? 1 : before.get(0).getVersion() + 1);
            events.add(Event.newBuilder().setKv(keyValue).build());
            PutResponse.Builder response = PutResponse.newBuilder().setHeader(header());
            if (request.getPrevKv() && !before.isEmpty()) response.setPrevKv(before.get(0));
            return response.build();
        }

        DeleteRangeResponse delete(DeleteRangeRequest request) {
            List<KeyValue> deleted = current(request.getKey(), request.getRangeEnd());
            deleted.forEach(this::delete);
            DeleteRangeResponse.Builder response =
                    DeleteRangeResponse.newBuilder().setHeader(header()).setDeleted(deleted.size());
            return (request.getPrevKv() ? response.addAllPrevKvs(deleted) : response).build();
        }

        private void delete(KeyValue keyValue) {
            events.add(Event.newBuilder()
                    .setType(Event.EventType.DELETE)
                    .setKv(KeyValue.newBuilder().setKey(keyValue.getKey()).setModRevision(begin + 1))
                    .build());
        }

        RangeResponse range(RangeRequest request) {
            rejected |= request.getRevision() > begin; // spec RG-4, TX-9
            List<KeyValue> keyValues = request.getRevision() > 0
                    ? keyValues(request.getKey(), request.getRangeEnd(), request.getRevision())
                    : current(request.getKey(), request.getRangeEnd());
            boolean more = request.getLimit() > 0 && keyValues.size() > request.getLimit();
            return RangeResponse.newBuilder()
                    .setHeader(header())
                    .addAllKvs(more ? keyValues.subList(0, (int) request.getLimit()) : keyValues)
                    .setMore(more)
                    .setCount(keyValues.size())
                    .build();
        }

        LeaseRevokeResponse revoke(LeaseRevokeRequest request) {
            current(KeyRange.ZERO, KeyRange.ZERO).stream()
                    .filter(keyValue -> keyValue.getLease() == request.getID())
                    .forEach(this::delete);
            return LeaseRevokeResponse.newBuilder().setHeader(header()).build();
        }

        /** For keys without leases. */
        UndoResponse undo(UndoRequest request) {
            var response = UndoResponse.newBuilder();
            for (var changes : history.tailMap(request.getKey()).values()) {
                var last = changes.getLast().getKv();
                if (!KeyRange.contains(request.getKey(), request.getRangeEnd(), last.getKey())) break;
                rejected |= last.getModRevision() > request.getUnchangedSince();
                var now = live.get(last.getKey());
                var then = keyValues(last.getKey(), ByteString.EMPTY, request.getToRevision());
                if (then.isEmpty()) {
                    if (now == null) continue;
                    delete(now);
                    response.setDeleted(response.getDeleted() + 1);
                } else if (now == null || !now.getValue().equals(then.getFirst().getValue())) {
                    put(PutRequest.newBuilder()
                            .setKey(last.getKey())
                            .setValue(then.getFirst().getValue())
                            .build());
                    if (now == null) response.setCreated(response.getCreated() + 1);
                    else response.setUpdated(response.getUpdated() + 1);
                }
            }
            return response.setHeader(header()).build();
        }

        /** A compaction changes nothing in this model. */
        CompactionResponse compacted() {
            return CompactionResponse.newBuilder().setHeader(header()).build();
        }

        TxnResponse txn(TxnRequest request) {
            return branch(request).setHeader(header()).build();
        }

        private TxnResponse.Builder branch(TxnRequest request) {
            boolean succeeded = request.getCompareList().stream().allMatch(this::holds);
            TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
            for (RequestOp op : succeeded ? request.getSuccessList() : request.getFailureList()) {
                response.addResponses(execute(op));
            }
            return response;
        }

        private ResponseOp execute(RequestOp op) {
            ResponseOp.Builder response = ResponseOp.newBuilder();
            return switch (op.getRequestCase()) {
                case REQUEST_PUT ->
                    response.setResponsePut(put(op.getRequestPut())).build();
                case REQUEST_RANGE ->
                    response.setResponseRange(range(op.getRequestRange())).build();
                case REQUEST_DELETE_RANGE ->
                    response.setResponseDeleteRange(delete(op.getRequestDeleteRange()))
                            .build();
                case REQUEST_TXN -> // its header is there, but all zero (spec H-2)
                    response.setResponseTxn(branch(op.getRequestTxn()).setHeader(ResponseHeader.getDefaultInstance()))
                            .build();
                case REQUEST_NOT_SET -> throw new IllegalArgumentException(op.toString());
            };
        }

        /** Spec TX-13, TX-14, for single keys; evaluated against the state before the txn (spec TX-6). */
        private boolean holds(Compare compare) {
            List<KeyValue> keyValues = keyValues(compare.getKey(), ByteString.EMPTY, begin);
            KeyValue keyValue = keyValues.isEmpty() ? KeyValue.getDefaultInstance() : keyValues.get(0);
            int order =
                    switch (compare.getTarget()) {
                        case VERSION -> Long.compare(keyValue.getVersion(), compare.getVersion());
                        case CREATE -> Long.compare(keyValue.getCreateRevision(), compare.getCreateRevision());
                        case MOD -> Long.compare(keyValue.getModRevision(), compare.getModRevision());
                        case VALUE -> KeyRange.ORDER.compare(keyValue.getValue(), compare.getValue());
                        default -> throw new IllegalArgumentException(compare.toString());
                    };
            if (compare.getTarget() == Compare.CompareTarget.VALUE && keyValues.isEmpty()) return false;
            return switch (compare.getResult()) {
                case EQUAL -> order == 0;
                case NOT_EQUAL -> order != 0;
                case GREATER -> order > 0;
                case LESS -> order < 0;
                case UNRECOGNIZED -> throw new IllegalArgumentException(compare.toString());
            };
        }
    }
}
