package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;

/** Like a {@link UserOperation}, but the user needs the root role. */
@ExtensionApi
public interface RootOperation extends UserOperation {
    @Override
    default void authorize(Permissions caller, State state) {
        caller.requireRoot();
    }
}
