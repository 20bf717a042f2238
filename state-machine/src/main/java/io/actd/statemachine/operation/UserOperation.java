package io.actd.statemachine.operation;

/** An operation that any authenticated user may call. */
public interface UserOperation extends SimpleOperation {

    @Override
    default void authorize(Permissions caller, State state) {
        caller.requireUser();
    }
}
