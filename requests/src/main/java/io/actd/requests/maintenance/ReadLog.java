package io.actd.requests.maintenance;

import io.actd.protocol.Feature;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.RequestLimits;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Returns a page of the entries that this member has applied, for a continuous backup. */
public record ReadLog(ReadLogRequest request) implements Procedure {

    @Override
    public Policy policy() {
        return Policy.read(Priority.BULK, AuditKind.READ, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public void validate(RequestLimits limits) {}

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireRoot();
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public CompletionStage<ReadLogResponse> execute(Call call) {
        if (request.hasBackupAgeMillis())
            call.member().events().history().backups().onReport(request.getBackupAgeMillis());
        var page = call.member().log().read(request.getAfterIndex());
        return CompletableFuture.completedFuture(
                page.setHeader(call.member().header(call.member().state().appliedRevision()))
                        .build());
    }
}
