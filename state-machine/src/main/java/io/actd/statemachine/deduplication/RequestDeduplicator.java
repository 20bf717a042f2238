package io.actd.statemachine.deduplication;

import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.auth.AuthTable;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.range.ResponseHeaders;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes a command with a request ID at most once, and gives each retry the original result (thesis §6.3). Unlike the
 * thesis, it needs no sessions, because an ID has a creation time: see {@link RequestTable}.
 */
public final class RequestDeduplicator {
    private final RequestTable table;
    private final MvccStore store;
    private final AuthTable auth;
    private final ResponseHeaders headers;
    private final LongAdder replays = new LongAdder();
    private final LongAdder rejections = new LongAdder();

    public RequestDeduplicator(RequestTable table, MvccStore store, AuthTable auth, ResponseHeaders headers) {
        this.table = table;
        this.store = store;
        this.auth = auth;
        this.headers = headers;
    }

    /**
     * Executes an authorized command, unless it is a retry. Writer thread only.
     *
     * @param alarm the error of an alarm that blocks the command. It does not affect a retry, and is not kept, so the
     *     client can send the same ID again later
     * @param maxUserBytes how many bytes of results may be kept for the user
     */
    public Result execute(
            InternalRaftRequest command, @Nullable EtcdError alarm, long maxUserBytes, Supplier<Result> executor) {
        var fingerprint = RequestFingerprint.parse(command.getClientRequestId());
        if (fingerprint == null || fingerprint.unixMillis() < 0) throw reject(EtcdError.REQUEST_ID_INVALID, "");
        var key = key(command, fingerprint);
        var kept = table.get(key);
        if (kept != null) {
            var record = ByteBuffer.wrap(kept);
            if (record.getLong() != fingerprint.request()) throw reject(EtcdError.REQUEST_ID_REUSED, "");
            replays.increment();
            return ResultCodec.decode(record, store, headers);
        }
        long now = command.getUnixMillis();
        var error = table.check(key, now, maxUserBytes);
        if (error != null)
            throw reject(error, new RequestId.ClusterTime(now, table.usableMillis(key.user(), now)).toString());
        RequestException.throwIfError(alarm);

        try {
            var result = executor.get();
            int maxBytes =
                    table.isHalfFull(key, now, maxUserBytes) ? ResultCodec.REDUCED_MAX_BYTES : ResultCodec.MAX_BYTES;
            keep(key, fingerprint, ResultCodec.encode(result, store.revision(), maxBytes), now, maxUserBytes);
            return result;
        } catch (RequestException e) {
            // An undo finds out only while it is evaluated whether the alarm blocks it.
            if (e.error() != EtcdError.NO_SPACE)
                keep(key, fingerprint, ResultCodec.encode(e.toFailure()), now, maxUserBytes);
            throw e;
        }
    }

    private void keep(
            RequestTable.Key key, RequestFingerprint fingerprint, byte[] result, long nowMillis, long maxUserBytes) {
        var record = ByteBuffer.allocate(Long.BYTES + result.length).putLong(fingerprint.request());
        table.add(key, record.put(result).array(), nowMillis, maxUserBytes);
    }

    private RequestTable.Key key(InternalRaftRequest command, RequestFingerprint fingerprint) {
        var user = auth.current().enabled() ? command.getHeader().getUsername() : "";
        return new RequestTable.Key(
                RequestFingerprint.hash(RecordCodec.utf8(user)), fingerprint.unixMillis(), fingerprint.id());
    }

    private RequestException reject(EtcdError error, String detail) {
        rejections.increment();
        return new RequestException(error, detail);
    }

    /** Returns whether a result is kept for the command's user and request ID. Thread-safe; blocking I/O. */
    public boolean hasResult(InternalRaftRequest command) {
        var fingerprint = RequestFingerprint.parse(command.getClientRequestId());
        if (fingerprint == null) return false;
        var kept = table.get(key(command, fingerprint));
        return kept != null && ByteBuffer.wrap(kept).getLong() == fingerprint.request();
    }

    /** Returns the size of the kept results, in bytes. */
    public long sizeBytes() {
        return table.sizeBytes();
    }

    /** Returns the number of retries that got a kept result since the store was loaded. */
    public long replays() {
        return replays.sum();
    }

    /** Returns the number of IDs that were too old, in the future or reused since the store was loaded. */
    public long rejections() {
        return rejections.sum();
    }
}
