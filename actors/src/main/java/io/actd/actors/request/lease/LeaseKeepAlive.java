package io.actd.actors.request.lease;

import com.google.protobuf.Message;
import io.actd.actors.request.Call;
import io.actd.actors.request.Procedure;
import io.actd.actors.request.ResponseBody;
import io.actd.persistence.operation.Permissions;
import io.actd.persistence.operation.RequestLimits;
import io.actd.persistence.operation.State;
import io.actd.protocol.Feature;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** Renews a lease (spec L-10 to L-14). */
public record LeaseKeepAlive(LeaseKeepAliveRequest request) implements Procedure {
    /** Returns one response for each request, in order (spec L-10). The client's half-close completes the stream (L-15). */
    public static Source<ResponseBody, NotUsed> serve(Source<LeaseKeepAliveRequest, NotUsed> requests, Call call) {
        return requests.via(new KeepAlivePipeline(call));
    }

    @Override
    public Policy policy() {
        return Policy.write(Priority.LEASE, AuditKind.LEASE, Feature.ETCD, BlockedBy.NONE, Idempotence.IDEMPOTENT);
    }

    @Override
    public void validate(RequestLimits limits) {}

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireLeaseWrite(request.getID());
    }

    @Override
    public Cost cost(State state) {
        return Cost.LOOKUP;
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        return Call.ask(callback -> call.member().keepAlive(request.getID(), callback), Message.class);
    }
}
