package io.actd.statemachine.quota;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.api.ResponseHeader;
import io.actd.statemachine.operation.CommandQuota;
import io.actd.statemachine.operation.State;

/** A state with the limits of one command. */
record LimitedState(State state, CommandQuota commandQuota) implements State {
    @Override
    public MvccStore store() {
        return state.store();
    }

    @Override
    public <T> T table(Class<T> type) {
        return state.table(type);
    }

    @Override
    public long appliedIndex() {
        return state.appliedIndex();
    }

    @Override
    public Clock clock() {
        return state.clock();
    }

    @Override
    public ResponseHeader header(long revision) {
        return state.header(revision);
    }
}
