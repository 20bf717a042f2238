package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.protocol.ExtensionApi;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletionStage;

/** An operation that needs more than the applied state: the member's actors, its peers, or other operations. */
@ExtensionApi
public interface Procedure extends Operation {
    /**
     * Starts the work. It may block only if its cost is more than a lookup. The response must be bounded in bytes. To
     * fail the call, throw a {@code RequestException} or an {@link RpcException}, or fail the stage with one.
     */
    CompletionStage<? extends Message> execute(Call call);
}
