package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A simple store of keys and values without revisions, as the model for {@link LinearizabilityChecker}. */
public final class KeyValueModel implements LinearizabilityChecker.Model<KeyValueModel.State> {
    /** @param version number of puts since the key was created */
    record Entry(ByteString value, long version, long lease) {}

    /** The entries of the store by key; never modified. */
    public record State(Map<ByteString, Entry> byKey) {}

    /** Stands in for the response to a read of a past revision. */
    private static final List<Object> HISTORICAL_READ = List.of("past");

    private final State initial;

    /** A store that is empty at first. */
    public KeyValueModel() {
        this(List.of());
    }

    /** A store that holds these key-values at first. */
    public KeyValueModel(List<KeyValue> keyValues) {
        Map<ByteString, Entry> byKey = new TreeMap<>(KeyRange.ORDER);
        keyValues.forEach(kv -> byKey.put(kv.getKey(), new Entry(kv.getValue(), kv.getVersion(), kv.getLease())));
        initial = new State(byKey);
    }

    @Override
    public State initial() {
        return initial;
    }

    @Override
    public Optional<State> step(State before, Operation operation) {
        Execution execution = new Execution(before);
        List<Object> expected = execution.run(operation.request());
        boolean matches = !(operation.outcome() instanceof Operation.Success success)
                || normalize(operation.request(), success.response()).equals(expected);
        return matches ? Optional.of(new State(execution.entries)) : Optional.empty();
    }

    /**
     * Returns whether this model can evaluate the request. It cannot read past revisions or compare revisions. A read
     * of a past revision within a txn is allowed, because its response is ignored.
     */
    public static boolean supports(Message request) {
        return switch (request) {
            case PutRequest put -> true;
            case DeleteRangeRequest delete -> true;
            case LeaseRevokeRequest revoke -> true;
            case RangeRequest range -> range.getRevision() == 0 && !range.getSerializable();
            case TxnRequest txn ->
                txn.getCompareList().stream().allMatch(KeyValueModel::supports)
                        && txn.getSuccessList().stream().allMatch(KeyValueModel::supports)
                        && txn.getFailureList().stream().allMatch(KeyValueModel::supports);
            default -> false;
        };
    }

    private static boolean supports(Compare compare) {
        return switch (compare.getTarget()) {
            case VERSION, VALUE -> true;
            // Only as an existence test, which needs no revisions.
            case CREATE -> compare.getCreateRevision() == 0;
            case MOD -> compare.getModRevision() == 0;
            default -> false;
        };
    }

    private static boolean supports(RequestOp op) {
        return switch (op.getRequestCase()) {
            case REQUEST_PUT, REQUEST_DELETE_RANGE -> true;
            case REQUEST_RANGE -> !op.getRequestRange().getSerializable();
            case REQUEST_TXN -> supports(op.getRequestTxn());
            case REQUEST_NOT_SET -> false;
        };
    }

    private static boolean isHistoricalRead(RequestOp op) {
        return op.hasRequestRange() && op.getRequestRange().getRevision() != 0;
    }

    private static List<RequestOp> branch(TxnRequest txn, boolean succeeded) {
        return succeeded ? txn.getSuccessList() : txn.getFailureList();
    }

    private static List<Object> project(ByteString key, Entry entry) {
        return List.of(key, entry.value(), entry.version(), entry.lease());
    }

    private static List<Object> projectAll(List<KeyValue> keyValues) {
        return keyValues.stream()
                .<Object>map(kv -> project(kv.getKey(), new Entry(kv.getValue(), kv.getVersion(), kv.getLease())))
                .toList();
    }

    /** Reduces a response to the parts that do not depend on revisions. */
    private static List<Object> normalize(Message request, Message response) {
        return switch (response) {
            case PutResponse put -> List.of(put.hasPrevKv() ? projectAll(List.of(put.getPrevKv())) : List.of());
            case RangeResponse range -> List.of(range.getCount(), range.getMore(), projectAll(range.getKvsList()));
            case DeleteRangeResponse delete -> List.of(delete.getDeleted(), projectAll(delete.getPrevKvsList()));
            case TxnResponse txn -> normalize((TxnRequest) request, txn);
            default -> List.of();
        };
    }

    private static List<Object> normalize(TxnRequest request, TxnResponse response) {
        List<Object> all = new ArrayList<>();
        all.add(response.getSucceeded());
        List<RequestOp> ops = branch(request, response.getSucceeded());
        for (int i = 0; i < response.getResponsesCount(); i++) {
            RequestOp op = i < ops.size() ? ops.get(i) : RequestOp.getDefaultInstance();
            all.add(isHistoricalRead(op) ? HISTORICAL_READ : normalize(op, response.getResponses(i)));
        }
        return all;
    }

    private static List<Object> normalize(RequestOp request, ResponseOp op) {
        return switch (op.getResponseCase()) {
            case RESPONSE_PUT -> normalize(request.getRequestPut(), op.getResponsePut());
            case RESPONSE_RANGE -> normalize(request.getRequestRange(), op.getResponseRange());
            case RESPONSE_DELETE_RANGE -> normalize(request.getRequestDeleteRange(), op.getResponseDeleteRange());
            case RESPONSE_TXN -> normalize(request.getRequestTxn(), op.getResponseTxn());
            case RESPONSE_NOT_SET -> throw new IllegalArgumentException(op.toString());
        };
    }

    private static final class Execution {
        private final Map<ByteString, Entry> before;
        final TreeMap<ByteString, Entry> entries = new TreeMap<>(KeyRange.ORDER);

        Execution(State before) {
            this.before = before.byKey();
            entries.putAll(before.byKey());
        }

        List<Object> run(Message request) {
            return switch (request) {
                case PutRequest put -> put(put);
                case RangeRequest range -> range(range);
                case DeleteRangeRequest delete -> delete(delete);
                case TxnRequest txn -> txn(txn);
                case LeaseRevokeRequest revoke -> {
                    entries.values().removeIf(entry -> entry.lease() == revoke.getID());
                    yield List.of();
                }
                default -> throw new IllegalArgumentException(request.toString());
            };
        }

        private List<Object> put(PutRequest request) {
            Entry before = entries.get(request.getKey());
            long version = before == null ? 1 : before.version() + 1;
            entries.put(request.getKey(), new Entry(request.getValue(), version, request.getLease()));
            if (before == null || !request.getPrevKv()) return List.of(List.of());
            return List.of(List.of(project(request.getKey(), before)));
        }

        private List<ByteString> keys(ByteString start, ByteString end) {
            return entries.keySet().stream()
                    .filter(key -> KeyRange.contains(start, end, key))
                    .toList();
        }

        private List<Object> entriesOf(List<ByteString> keys) {
            List<Object> all = new ArrayList<>();
            for (ByteString key : keys) {
                Entry entry = entries.get(key);
                if (entry != null) all.add(project(key, entry));
            }
            return all;
        }

        private List<Object> range(RangeRequest request) {
            List<ByteString> keys = keys(request.getKey(), request.getRangeEnd());
            boolean more = request.getLimit() > 0 && keys.size() > request.getLimit();
            List<ByteString> page = more ? keys.subList(0, (int) request.getLimit()) : keys;
            return List.of((long) keys.size(), more, entriesOf(page));
        }

        private List<Object> delete(DeleteRangeRequest request) {
            List<ByteString> keys = keys(request.getKey(), request.getRangeEnd());
            List<Object> before = request.getPrevKv() ? entriesOf(keys) : List.of();
            keys.forEach(entries::remove);
            return List.of((long) keys.size(), before);
        }

        private List<Object> txn(TxnRequest request) {
            boolean succeeded = request.getCompareList().stream().allMatch(this::holds);
            List<Object> all = new ArrayList<>();
            all.add(succeeded);
            for (RequestOp op : branch(request, succeeded)) {
                all.add(
                        switch (op.getRequestCase()) {
                            case REQUEST_PUT -> put(op.getRequestPut());
                            case REQUEST_RANGE -> isHistoricalRead(op) ? HISTORICAL_READ : range(op.getRequestRange());
                            case REQUEST_DELETE_RANGE -> delete(op.getRequestDeleteRange());
                            case REQUEST_TXN -> txn(op.getRequestTxn());
                            case REQUEST_NOT_SET -> throw new IllegalArgumentException(op.toString());
                        });
            }
            return all;
        }

        /** Evaluates a compare, nested or not, against the state before the txn (spec TX-6). */
        private boolean holds(Compare compare) {
            Entry entry = before.get(compare.getKey());
            if (compare.getTarget() == Compare.CompareTarget.VALUE && entry == null) return false;
            int order =
                    switch (compare.getTarget()) {
                        case VERSION -> Long.compare(entry == null ? 0 : entry.version(), compare.getVersion());
                        case CREATE, MOD -> entry == null ? 0 : 1;
                        case VALUE ->
                            KeyRange.ORDER.compare(
                                    entry == null ? ByteString.EMPTY : entry.value(), compare.getValue());
                        default -> throw new IllegalArgumentException(compare.toString());
                    };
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
