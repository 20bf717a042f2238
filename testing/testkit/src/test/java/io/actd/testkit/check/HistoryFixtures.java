package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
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
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;

/** Short names for the requests, responses and events of histories that tests write by hand. */
final class HistoryFixtures {
    private HistoryFixtures() {}

    static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }

    static PutRequest put(String key, String value) {
        return PutRequest.newBuilder().setKey(utf8(key)).setValue(utf8(value)).build();
    }

    static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(utf8(key)).build();
    }

    static DeleteRangeRequest delete(String key) {
        return DeleteRangeRequest.newBuilder().setKey(utf8(key)).build();
    }

    static LeaseRevokeRequest revoke(long lease) {
        return LeaseRevokeRequest.newBuilder().setID(lease).build();
    }

    /** Puts the key unless it exists. */
    static TxnRequest create(String key, String value) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(utf8(key))
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setResult(Compare.CompareResult.EQUAL))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(key, value)))
                .build();
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    static PutResponse putAt(long revision) {
        return PutResponse.newBuilder().setHeader(header(revision)).build();
    }

    static DeleteRangeResponse deletedAt(long revision, long deleted) {
        return DeleteRangeResponse.newBuilder()
                .setHeader(header(revision))
                .setDeleted(deleted)
                .build();
    }

    static LeaseRevokeResponse revokedAt(long revision) {
        return LeaseRevokeResponse.newBuilder().setHeader(header(revision)).build();
    }

    static RangeResponse rangeAt(long revision, KeyValue... keyValues) {
        return RangeResponse.newBuilder()
                .setHeader(header(revision))
                .addAllKvs(List.of(keyValues))
                .setCount(keyValues.length)
                .build();
    }

    static KeyValue keyValue(String key, String value, long created, long modified, long version) {
        return KeyValue.newBuilder()
                .setKey(utf8(key))
                .setValue(utf8(value))
                .setCreateRevision(created)
                .setModRevision(modified)
                .setVersion(version)
                .build();
    }

    static Event putEvent(KeyValue keyValue) {
        return Event.newBuilder().setKv(keyValue).build();
    }

    static Event deleteEvent(String key, long revision) {
        return Event.newBuilder()
                .setType(Event.EventType.DELETE)
                .setKv(KeyValue.newBuilder().setKey(utf8(key)).setModRevision(revision))
                .build();
    }

    static WatchResponse eventsResponse(Event... events) {
        long revision = events[events.length - 1].getKv().getModRevision();
        return WatchResponse.newBuilder()
                .setHeader(header(revision))
                .addAllEvents(List.of(events))
                .build();
    }

    static WatchResponse progress(long revision) {
        return WatchResponse.newBuilder().setHeader(header(revision)).build();
    }

    /** The responses of a watch: the first came at 1 ns, each further response 1 ns later. */
    static List<History.TimedResponse> timed(WatchResponse... responses) {
        List<History.TimedResponse> timed = new ArrayList<>();
        for (WatchResponse response : responses) timed.add(new History.TimedResponse(timed.size() + 1, response));
        return timed;
    }

    static CompactionRequest compaction(long revision) {
        return CompactionRequest.newBuilder().setRevision(revision).build();
    }

    static CompactionResponse compactedAt(long revision) {
        return CompactionResponse.newBuilder().setHeader(header(revision)).build();
    }

    static Operation rejected(Message request, long call, long end, EtcdError reason) {
        return new Operation(1, "", request, call, end, new Operation.Failure(reason.text()));
    }

    static Operation success(Message request, long call, long end, Message response) {
        return Operation.success(1, request, call, end, response);
    }

    static Operation unknown(Message request, long call) {
        return Operation.unknown(1, request, call);
    }
}
