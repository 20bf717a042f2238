package io.actd.statemachine.operation;

/** Like a {@link UserOperation}, but the user needs the root role. */
public interface RootOperation extends UserOperation {
    @Override
    default void authorize(Permissions caller, State state) {
        caller.requireRoot();
    }
}
