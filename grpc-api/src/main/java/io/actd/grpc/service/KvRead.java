package io.actd.grpc.service;

import com.google.protobuf.Message;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.UnaryCall;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.state.AuthChecks;
import io.actd.persistence.state.ResponseReader;
import io.actd.persistence.state.StateMachine;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import org.jspecify.annotations.Nullable;

/**
 * A Range or a read-only Txn (spec TX-17) that is ready to run. A small one is served on the thread that releases it. A
 * large one is read on threads that may block, while its response is sent.
 */
record KvRead(ReadApi member, AccessControl access, Query query, UnaryCall call, ApiMetrics metrics)
        implements ReadTask {
    /** The two kinds of request. */
    sealed interface Query {
        @Nullable
        EtcdError authorize(AuthChecks checks);

        boolean isLong(StateMachine state);

        /** The revision that the request names for its whole response; 0 or less for the newest. */
        default long revision() {
            return 0;
        }

        Message emptyResponse();

        Outcome read(StateMachine state);

        ResponseReader open(StateMachine state, MemoryBudgets.Share memory);
    }

    record Range(RangeRequest request) implements Query {
        @Override
        public @Nullable EtcdError authorize(AuthChecks checks) {
            return checks.checkRead(request);
        }

        @Override
        public boolean isLong(StateMachine state) {
            return state.reader().isLong(request);
        }

        @Override
        public long revision() {
            return request.getRevision();
        }

        @Override
        public Message emptyResponse() {
            return RangeResponse.getDefaultInstance();
        }

        @Override
        public Outcome read(StateMachine state) {
            return state.reader().range(request);
        }

        @Override
        public ResponseReader open(StateMachine state, MemoryBudgets.Share memory) {
            return state.reader().openRange(request, memory);
        }
    }

    record Txn(TxnRequest request) implements Query {
        @Override
        public @Nullable EtcdError authorize(AuthChecks checks) {
            return checks.checkRead(request);
        }

        @Override
        public boolean isLong(StateMachine state) {
            return state.reader().isLong(request);
        }

        @Override
        public Message emptyResponse() {
            return TxnResponse.getDefaultInstance();
        }

        @Override
        public Outcome read(StateMachine state) {
            return state.reader().readOnlyTxn(request);
        }

        @Override
        public ResponseReader open(StateMachine state, MemoryBudgets.Share memory) {
            return state.reader().openTxn(request, memory);
        }
    }

    @Override
    public void run() {
        if (!query.isLong(member.state())) new StateRead(call, this::read, metrics::recordRange).run();
        else if (!access.rejectIfDenied(call, query::authorize)) stream();
    }

    private void stream() {
        var error = member.state().store().checkRevision(query.revision());
        if (error == null) call.ok(query.emptyResponse(), this::open, member);
        else call.reject(error);
    }

    private Outcome read() {
        return access.read(call.caller(), query::authorize, () -> query.read(member.state()));
    }

    /** Only opening is timed, because the rest depends on how fast the client reads. */
    private ResponseReader open() {
        long startNanos = System.nanoTime();
        boolean opened = false;
        try {
            var reader =
                    query.open(member.state(), call.caller().memory(MemoryBudgets.Budget.REPLIES, member.memory()));
            opened = true;
            return reader;
        } finally {
            metrics.recordRange(opened, System.nanoTime() - startNanos);
        }
    }

    @Override
    public void reject(EtcdError error) {
        call.reject(error);
    }
}
