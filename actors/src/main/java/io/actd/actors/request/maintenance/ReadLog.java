package io.actd.actors.request.maintenance;

import io.actd.actors.request.Call;
import io.actd.actors.request.Procedure;
import io.actd.persistence.operation.Permissions;
import io.actd.persistence.operation.RequestLimits;
import io.actd.persistence.operation.State;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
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
