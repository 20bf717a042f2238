package io.actd.extensions.timeline;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.ClientActivityRequest;
import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reports the busiest clients and the slowest requests of a member. It waits in no queue, and needs no quorum. */
record ClientActivity(ClientActivityRequest request, Timeline timeline) implements Procedure, Operation.ForUser {
    @Override
    public Policy policy() {
        return Policy.read(Priority.ADMIN, Kind.READ, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireAnyOf(Right.MONITOR);
    }

    @Override
    public CompletionStage<ClientActivityResponse> execute(Call call) {
        var caller = call.permissions();
        long id = request.getMemberId();
        if (id == 0 || id == call.member().memberId()) {
            return CompletableFuture.completedFuture(
                    response(timeline.activity().report(), caller, call));
        }
        EtcdError.MEMBER_NOT_FOUND.throwIf(call.member().state().members().find(id) == null);
        return timeline.reports().observe(id).thenApply(seen -> {
            EtcdError.NO_REPORT.throwIf(!seen.hasResponded());
            return response(seen.report().getActivity(), caller, call);
        });
    }

    /** Adds the header, and leaves out the keys that the caller may not read. */
    private static ClientActivityResponse response(ClientActivityResponse report, Permissions caller, Call call) {
        var response = report.toBuilder().setHeader(call.state().header());
        if (!caller.isRoot()) {
            for (var slow : response.getSlowestBuilderList()) {
                if (!caller.mayRead(KeyRange.of(slow.getKey(), ByteString.EMPTY))) slow.clearKey();
            }
        }
        return response.build();
    }
}
