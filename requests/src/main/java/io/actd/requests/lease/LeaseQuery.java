package io.actd.requests.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.lease.LeaseListings;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.Feature;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletionStage;

/**
 * A question to the lessor, which orders it after earlier writes and bounds its response. The permissions for keys are
 * checked on a pool, because there may be many.
 */
public interface LeaseQuery extends Procedure, Operation.ForUser {
    @Override
    default Policy policy() {
        return Policy.read(Priority.LEASE, Kind.LEASE, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.VOTERS);
    }

    /** Spec L-16. This member lists the keys, so it first applies all that were attached before the call. */
    record TimeToLive(LeaseTimeToLiveRequest request) implements LeaseQuery {
        @Override
        public Policy policy() {
            return LeaseQuery.super.policy().with(request.getKeys() ? Consistency.LINEARIZABLE : Consistency.LEADER);
        }

        @Override
        public CompletionStage<LeaseTimeToLiveResponse> execute(Call call) {
            var scheduler = call.processor().scheduler();
            var query = LeaseTimeToLiveRequest.newBuilder().setID(request.getID());
            var ttl = scheduler
                    .leaseLookups()
                    .run(
                            call,
                            () -> ResponseCallback.ask(
                                    callback -> call.member().forward(query, callback), LeaseTimeToLiveResponse.class));
            return ttl.thenCompose(lease -> !request.getKeys() || lease.getTTL() < 0
                    ? ttl
                    : scheduler.submit(call, Work.CHUNK, () -> withKeys(lease, call)));
        }

        private static LeaseTimeToLiveResponse withKeys(LeaseTimeToLiveResponse lease, Call call) {
            var caller = call.permissions();
            boolean readsAll = caller.isRoot();
            return new LeaseListings(call.member()).withKeys(lease, key -> {
                if (!readsAll) caller.requireRead(KeyRange.of(key, ByteString.EMPTY));
            });
        }
    }

    /** Spec L-17. */
    record Leases(LeaseLeasesRequest request) implements LeaseQuery {
        @Override
        public Cost cost(State state) {
            return Cost.PAGE;
        }

        @Override
        public boolean isCurrentOnLeader() {
            return true;
        }

        @Override
        public CompletionStage<Message> execute(Call call) {
            var caller = call.permissions();
            if (!caller.isRoot()) {
                LeaseTable.of(call.state()).all().forEach(lease -> caller.requireLeaseRead(lease.leaseId()));
            }
            return call.processor()
                    .scheduler()
                    .leaseLists()
                    .run(call, () -> ResponseCallback.ask(call.member()::leases, Message.class));
        }
    }
}
