package io.actd.extensions.requestid;

import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.ApplyStep;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.operation.State;
import java.nio.ByteBuffer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a command with a request ID at most once, and gives each retry the original result (thesis §6.3). Unlike the
 * thesis, it needs no sessions, because an ID has a creation time: see {@link RequestTable}.
 */
final class RequestDeduplicator implements ApplyStep {
    @Override
    public void prepare(State state, InternalRaftRequest.Builder entry, Command command, @Nullable RequestId id) {
        if (id != null) {
            entry.setClientRequestId(RequestFingerprint.of(id, command).toBytes());
        }
    }

    @Override
    public boolean hasResult(State state, InternalRaftRequest entry) {
        var fingerprint = RequestFingerprint.parse(entry.getClientRequestId());
        if (fingerprint == null) return false;
        var kept = RequestTable.of(state).get(key(state, entry, fingerprint));
        return kept != null && ByteBuffer.wrap(kept).getLong() == fingerprint.request();
    }

    @Override
    public Result apply(
            State state, InternalRaftRequest entry, Command command, Function<InternalRaftRequest, Result> next) {
        if (entry.getClientRequestId().isEmpty()) return next.apply(entry);
        var table = RequestTable.of(state);
        var fingerprint = RequestFingerprint.parse(entry.getClientRequestId());
        if (fingerprint == null || fingerprint.unixMillis() < 0) throw reject(table, EtcdError.REQUEST_ID_INVALID, "");
        var key = key(state, entry, fingerprint);
        var kept = table.get(key);
        if (kept != null) {
            var record = ByteBuffer.wrap(kept);
            if (record.getLong() != fingerprint.request()) throw reject(table, EtcdError.REQUEST_ID_REUSED, "");
            table.replays.increment();
            return ResultCodec.decode(record, command, state);
        }
        long now = entry.getUnixMillis();
        long limit = entry.getQuotaDefaults().getRequestIdBytes();
        long maxUserBytes = limit > 0 ? limit : Long.MAX_VALUE;
        var error = table.check(key, now, maxUserBytes);
        if (error != null) {
            throw reject(table, error, new RequestId.ClusterTime(now, table.usableMillis(key.user(), now)).toString());
        }
        try {
            var result = next.apply(entry);
            int maxBytes =
                    table.isHalfFull(key, now, maxUserBytes) ? ResultCodec.REDUCED_MAX_BYTES : ResultCodec.MAX_BYTES;
            var encoded = ResultCodec.encode(result, state.store().revision(), maxBytes);
            table.add(key, record(fingerprint, encoded), now, maxUserBytes);
            return result;
        } catch (RequestException e) {
            // This error is not kept, so that the client can send the same ID again when the alarm has ended.
            if (e.error() != EtcdError.NO_SPACE) {
                table.add(key, record(fingerprint, ResultCodec.encode(e.toFailure())), now, maxUserBytes);
            }
            throw e;
        }
    }

    private static byte[] record(RequestFingerprint fingerprint, byte[] result) {
        return ByteBuffer.allocate(Long.BYTES + result.length)
                .putLong(fingerprint.request())
                .put(result)
                .array();
    }

    private static RequestTable.Key key(State state, InternalRaftRequest entry, RequestFingerprint fingerprint) {
        var user = AuthState.of(state).enabled() ? entry.getHeader().getUsername() : "";
        return new RequestTable.Key(
                RequestFingerprint.hash(RecordCodec.utf8(user)), fingerprint.unixMillis(), fingerprint.id());
    }

    private static RequestException reject(RequestTable table, EtcdError error, String detail) {
        table.rejections.increment();
        return new RequestException(error, detail);
    }
}
