package io.actd.actors.request.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.request.Call;
import io.actd.actors.request.Procedure;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.operation.Permissions;
import io.actd.persistence.operation.RequestLimits;
import io.actd.persistence.operation.State;
import io.actd.persistence.state.lease.LeaseTable;
import io.actd.protocol.Feature;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import java.util.concurrent.CompletionStage;

/** A question to the lessor, which orders it after earlier writes and bounds its response. */
public interface LeaseQuery extends Procedure {
    @Override
    default Policy policy() {
        return Policy.read(Priority.LEASE, AuditKind.LEASE, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.VOTERS);
    }

    @Override
    default void validate(RequestLimits limits) {}

    @Override
    default Cost cost(State state) {
        return Cost.LOOKUP;
    }

    /** Spec L-16. */
    record TimeToLive(LeaseTimeToLiveRequest request) implements LeaseQuery {

        @Override
        public void authorize(Permissions caller, State state) {
            if (request.getKeys()) caller.requireLeaseRead(request.getID());
            else caller.requireUser();
        }

        /** Checks the listed keys again, because this member may not have known all of them before. */
        @Override
        public CompletionStage<LeaseTimeToLiveResponse> execute(Call call) {
            return Call.ask(
                            callback -> call.member().timeToLive(request.getID(), request.getKeys(), callback),
                            LeaseTimeToLiveResponse.class)
                    .thenApply(response -> {
                        if (response.getKeysCount() == 0 || call.permissions().isRoot()) return response;
                        for (var key : response.getKeysList())
                            call.permissions().requireRead(KeyRange.of(key, ByteString.EMPTY));
                        return response;
                    });
        }
    }

    /** Spec L-17. */
    record Leases(LeaseLeasesRequest request) implements LeaseQuery {

        @Override
        public void authorize(Permissions caller, State state) {
            caller.requireUser();
            if (!caller.isRoot()) LeaseTable.of(state).all().forEach(lease -> caller.requireLeaseRead(lease.leaseId()));
        }

        @Override
        public CompletionStage<Message> execute(Call call) {
            return Call.ask(call.member()::leases, Message.class);
        }
    }
}
