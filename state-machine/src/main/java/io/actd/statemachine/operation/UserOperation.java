package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;

/** An operation that any authenticated user may call. */
@ExtensionApi
public interface UserOperation extends SimpleOperation {

    @Override
    default void authorize(Permissions caller, State state) {
        caller.requireUser();
    }
}
