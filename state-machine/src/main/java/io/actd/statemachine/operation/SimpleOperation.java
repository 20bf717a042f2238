package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;

/** An operation for which every request is valid and costs only a lookup, unless it says otherwise. */
@ExtensionApi
public interface SimpleOperation extends Operation {
    @Override
    default void validate(RequestLimits limits) {}

    @Override
    default Cost cost(State state) {
        return Cost.LOOKUP;
    }
}
