package io.actd.statemachine.operation;

import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.mvcc.Event;
import java.util.List;
import java.util.function.Consumer;

/**
 * The keys and leases that the effect of a command is about to write. The apply steps judge a command by this
 * declaration, so a command needs no checks of its own for quotas. An effect that puts a key or grants a lease without
 * declaring it violates an invariant of the state machine.
 */
@ExtensionApi
public sealed interface Writes {
    /** For an effect that puts no key and grants no lease. It may delete both. */
    Writes NONE = new Operations(List.of(), 0);

    /**
     * The operations of a request.
     *
     * @param ops in the order in which they run, without nested transactions
     * @param leaseId the lease that the effect grants, and to which it attaches the keys that it puts; 0 for none
     */
    record Operations(List<RequestOp> ops, long leaseId) implements Writes {}

    /**
     * Changes that are too many to keep in memory.
     *
     * @param forEach passes one event for each key that changes to its argument. It may read the store
     */
    record Events(Consumer<Consumer<Event>> forEach) implements Writes {}
}
