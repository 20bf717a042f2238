package io.actd.statemachine.operation;

import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.ExtensionApi;

/** An operation that only reads the applied state. */
@ExtensionApi
public interface Query extends Operation {
    /**
     * Returns the response, which must be bounded in bytes or deferred. It may run on any thread, and runs again if a
     * compaction, a snapshot or a change of permissions has interfered.
     *
     * @param caller for a response that omits what the caller may not see
     * @throws io.actd.protocol.RequestException if the query is rejected
     */
    Result read(State state, Permissions caller);

    /** A query that may need far more heap than a page of records, and learns how much only as it reads. */
    interface WithWorkingMemory extends Query {
        /**
         * Like {@link Query#read}. If it throws because {@code memory} cannot grow, it runs again when there is room.
         */
        Result read(State state, Permissions caller, MemoryBudgets.Reservation memory);

        @Override
        default Result read(State state, Permissions caller) {
            return read(state, caller, MemoryBudgets.unlimited().reserve());
        }
    }
}
