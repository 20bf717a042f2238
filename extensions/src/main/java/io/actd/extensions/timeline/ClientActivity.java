package io.actd.extensions.timeline;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.ClientActivityRequest;
import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.RootOperation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reports the busiest clients and the slowest requests of a member. It waits in no queue, and needs no quorum. */
record ClientActivity(ClientActivityRequest request, Timeline timeline) implements Procedure, RootOperation {
    @Override
    public Policy policy() {
        return Policy.read(Priority.ADMIN, Kind.READ, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public CompletionStage<ClientActivityResponse> execute(Call call) {
        long id = request.getMemberId();
        if (id == 0 || id == call.member().memberId()) {
            return CompletableFuture.completedFuture(
                    withHeader(timeline.activity().report(), call));
        }
        EtcdError.MEMBER_NOT_FOUND.throwIf(call.member().state().members().find(id) == null);
        return timeline.reports().observe(id).thenApply(seen -> {
            EtcdError.NO_REPORT.throwIf(!seen.hasResponded());
            return withHeader(seen.report().getActivity(), call);
        });
    }

    private static ClientActivityResponse withHeader(ClientActivityResponse report, Call call) {
        return report.toBuilder().setHeader(call.state().header()).build();
    }
}
