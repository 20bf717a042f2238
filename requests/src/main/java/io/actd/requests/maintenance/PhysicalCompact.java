package io.actd.requests.maintenance;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.requests.RpcException;
import io.actd.statemachine.kv.Compact;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletionStage;

/** A compaction that responds only when its records are removed (spec C-3). */
public record PhysicalCompact(CompactionRequest request) implements Procedure, Operation.Delegating {
    /** Returns the operation for a request, which need not be physical. */
    public static Operation of(CompactionRequest request) {
        return request.getPhysical() ? new PhysicalCompact(request) : new Compact(request);
    }

    @Override
    public Operation delegate() {
        return new Compact(request);
    }

    /**
     * Compacts, and responds once this member has removed the records. If the revision is compacted already, it waits
     * too, for the compactions that were queued before it.
     */
    @Override
    public CompletionStage<Message> execute(Call call) {
        var response = call.execute(delegate(), Message.class);
        return response.handle((accepted, failure) ->
                        failure == null || RpcException.of(failure).is(EtcdError.COMPACTED))
                .thenCompose(waits -> waits ? call.member().afterCompaction().thenCompose(done -> response) : response);
    }
}
