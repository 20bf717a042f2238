package io.actd.requests.lease;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.Feature;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.requests.StreamHandler;
import io.actd.requests.StreamTransport;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Renews a lease (spec L-10 to L-14). */
public record LeaseKeepAlive(LeaseKeepAliveRequest request) implements Procedure, Operation.Simple {
    /** The permissions for more keys than this are checked on a pool. */
    private static final int MAX_INLINE_KEYS = 64;

    /**
     * Returns one response for each request, in order (spec L-10). The client's half-close completes the stream (L-15).
     */
    public static StreamHandler<LeaseKeepAliveRequest> serve(
            Call call, StreamTransport<LeaseKeepAliveRequest> transport) {
        return new KeepAlivePipeline(call, transport);
    }

    @Override
    public Policy policy() {
        return Policy.write(Priority.LEASE, Kind.LEASE, Feature.ETCD, BlockedBy.NONE, Idempotence.IDEMPOTENT)
                .with(Consistency.LEADER);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        if (caller.isRoot()) return;
        for (var key : firstKeys(state)) caller.requireWrite(KeyRange.of(key, ByteString.EMPTY));
        caller.requireUser();
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        if (call.permissions().isRoot() || Iterables.size(firstKeys(call.state())) < MAX_INLINE_KEYS) {
            return renew(call);
        }
        return call.processor()
                .scheduler()
                .submit(call, Work.CHUNK, () -> {
                    call.permissions().requireLeaseWrite(request.getID());
                    return renew(call);
                })
                .thenCompose(Function.identity());
    }

    private Iterable<ByteString> firstKeys(State state) {
        return Iterables.limit(LeaseTable.of(state).keysOf(request.getID()), MAX_INLINE_KEYS);
    }

    private CompletionStage<Message> renew(Call call) {
        var renewal = LeaseKeepAliveRequest.newBuilder().setID(request.getID());
        return ResponseCallback.ask(
                callback -> call.member().forward(renewal, callback), Message.class, call::isUnwanted);
    }
}
