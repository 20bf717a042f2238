package io.actd.statemachine.operation;

/** An operation that any authenticated user may call. Unless it says otherwise, every request is valid and costs only a lookup. */
public interface UserOperation extends Operation {
    @Override
    default void validate(RequestLimits limits) {}

    @Override
    default void authorize(Permissions caller, State state) {
        caller.requireUser();
    }

    @Override
    default Cost cost(State state) {
        return Cost.LOOKUP;
    }
}
