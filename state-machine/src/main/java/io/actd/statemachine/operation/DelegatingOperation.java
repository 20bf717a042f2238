package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;

/**
 * A variant of another operation. It has the same checks, so that a change to that operation cannot leave it behind.
 */
@ExtensionApi
public interface DelegatingOperation extends Operation {
    /** Returns the operation that answers whatever this one does not override. */
    Operation delegate();

    @Override
    default Policy policy() {
        return delegate().policy();
    }

    @Override
    default void validate(RequestLimits limits) {
        delegate().validate(limits);
    }

    @Override
    default void authorize(Permissions caller, State state) {
        delegate().authorize(caller, state);
    }

    @Override
    default Cost cost(State state) {
        return delegate().cost(state);
    }
}
