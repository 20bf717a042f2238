package io.actd.multijvm.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.LeaseLeasesResponse;
import io.actd.protocol.api.LeaseStatus;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Removes from responses all differences that the specification allows, so that they can be compared. */
final class ResponseNormalizer {
    private ResponseNormalizer() {}

    static Message of(Message request, Message response) {
        Message normalized = withoutIds(response);
        if (request instanceof RangeRequest range && normalized instanceof RangeResponse keyValues) {
            return range(range, keyValues);
        }
        if (request instanceof TxnRequest txn && normalized instanceof TxnResponse results) return txn(txn, results);
        if (normalized instanceof LeaseLeasesResponse leases) {
            return leases.toBuilder() // spec L-17
                    .clearLeases()
                    .addAllLeases(leases.getLeasesList().stream()
                            .sorted(Comparator.comparingLong(LeaseStatus::getID))
                            .toList())
                    .build();
        }
        if (normalized instanceof LeaseTimeToLiveResponse left) {
            return left.toBuilder() // spec L-16
                    .clearKeys()
                    .addAllKeys(
                            left.getKeysList().stream().sorted(KeyRange.ORDER).toList())
                    .build();
        }
        return normalized;
    }

    private static Message withoutIds(Message response) {
        var header = response.getDescriptorForType().findFieldByName("header");
        if (header == null || !response.hasField(header)) return response;
        ResponseHeader full = (ResponseHeader) response.getField(header);
        ResponseHeader local =
                ResponseHeader.newBuilder().setRevision(full.getRevision()).build();
        return response.toBuilder().setField(header, local).build();
    }

    private static TxnResponse txn(TxnRequest request, TxnResponse response) {
        List<RequestOp> ops = response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        if (ops.size() != response.getResponsesCount()) {
            return response; // this violates spec TX-10, and the comparison will show it
        }
        TxnResponse.Builder canonical = response.toBuilder();
        for (int i = 0; i < ops.size(); i++) canonical.setResponses(i, op(ops.get(i), response.getResponses(i)));
        return canonical.build();
    }

    private static ResponseOp op(RequestOp request, ResponseOp response) {
        if (request.hasRequestRange() && response.hasResponseRange()) {
            return ResponseOp.newBuilder()
                    .setResponseRange(range(request.getRequestRange(), response.getResponseRange()))
                    .build();
        }
        if (request.hasRequestTxn() && response.hasResponseTxn()) {
            return ResponseOp.newBuilder()
                    .setResponseTxn(txn(request.getRequestTxn(), response.getResponseTxn()))
                    .build();
        }
        return response;
    }

    private static RangeResponse range(RangeRequest request, RangeResponse response) {
        List<KeyValue> keyValues = new ArrayList<>(response.getKvsList());
        if (request.getKeysOnly()) { // spec RG-9: the lease may be there or not
            keyValues.replaceAll(keyValue -> keyValue.toBuilder().clearLease().build());
        }
        if (request.getSortTarget() != SortTarget.KEY) normalizeTies(request, keyValues);
        return response.toBuilder().clearKvs().addAllKvs(keyValues).build();
    }

    /**
     * Key-values with equal sort values may come in any order (spec RG-12), so a limit may also exclude any of them.
     */
    private static void normalizeTies(RangeRequest request, List<KeyValue> keyValues) {
        boolean limited = request.getLimit() > 0;
        if (limited && request.getSortOrder() == SortOrder.NONE) {
            keyValues.replaceAll(keyValue -> KeyValue.getDefaultInstance()); // spec RG-13
            return;
        }
        List<ByteString> order =
                keyValues.stream().map(keyValue -> sortValue(request, keyValue)).toList();
        if (limited && !keyValues.isEmpty()) {
            ByteString last = order.get(order.size() - 1);
            for (int i = 0; i < keyValues.size(); i++) {
                if (order.get(i).equals(last)) {
                    keyValues.set(i, KeyValue.newBuilder().setValue(last).build());
                }
            }
        }
        int start = 0;
        for (int i = 1; i <= keyValues.size(); i++) {
            if (i == keyValues.size() || !order.get(i).equals(order.get(start))) {
                keyValues.subList(start, i).sort(Comparator.comparing(KeyValue::getKey, KeyRange.ORDER));
                start = i;
            }
        }
    }

    private static ByteString sortValue(RangeRequest request, KeyValue keyValue) {
        return switch (request.getSortTarget()) {
            case VERSION -> number(keyValue.getVersion());
            case CREATE -> number(keyValue.getCreateRevision());
            case MOD -> number(keyValue.getModRevision());
            case VALUE -> request.getKeysOnly() ? ByteString.EMPTY : keyValue.getValue();
            case KEY, UNRECOGNIZED -> keyValue.getKey();
        };
    }

    private static ByteString number(long value) {
        return ByteString.copyFromUtf8(Long.toString(value));
    }
}
