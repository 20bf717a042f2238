package io.actd.statemachine.operation;

import io.actd.protocol.Feature;

/**
 * A command that no client can send: only the code of a member builds it. It adds nothing to the state, and ignores
 * alarms.
 */
public interface InternalCommand extends Command, SimpleOperation {
    @Override
    default Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.ADMIN, Feature.ETCD, BlockedBy.NONE, Idempotence.IDEMPOTENT);
    }

    /** In etcd's logs, these commands name no user. */
    @Override
    default void authorize(Permissions caller, State state) {}
}
