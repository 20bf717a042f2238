package io.actd.statemachine.operation;

import com.google.protobuf.Message;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Feature;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.mvcc.Event;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An operation that goes through the log. Every member checks its alarms and permissions again when it applies it.
 *
 * <p>A command runs in two steps, so that a rejected one changes nothing: {@link #evaluate} only reads and may reject,
 * and its {@link Effect} writes and cannot.
 */
@ExtensionApi
public interface Command extends Operation {
    /** A command whose deletes visit this many keys takes long to apply. */
    int MANY_KEYS = 4096;

    /**
     * The changes of an accepted command. Runs on the writer thread, on the state that was evaluated. It must not
     * throw.
     */
    @FunctionalInterface
    interface Effect {
        Result apply();

        /** Returns the keys and leases that {@link #apply} adds. */
        default Writes writes() {
            return Writes.NONE;
        }

        /** Returns an effect that puts keys or grants a lease. */
        static Effect writing(Writes writes, Effect effect) {
            record Writing(Writes writes, Effect effect) implements Effect {
                @Override
                public Result apply() {
                    return effect.apply();
                }
            }
            return new Writing(writes, effect);
        }
    }

    /**
     * Checks the command against the state, and returns its changes without making them. The outcome must depend only
     * on the log. A proposer may also call it on another thread, to learn whether the command would be rejected.
     *
     * @throws io.actd.protocol.RequestException if the command is rejected
     */
    Effect evaluate(State state, Permissions caller);

    /**
     * Returns whether {@link #evaluate} may read stored key-values. An effect must read only those that the evaluation
     * has read. Does not block.
     */
    default boolean readsRecords(State state) {
        return false;
    }

    /**
     * Rejects a command that would hold up the applier for too long. Runs on a pool before the proposal, if its work is
     * more than a lookup.
     *
     * @throws io.actd.protocol.RequestException if it would
     */
    default void requireBoundedWork(State state, Permissions caller) {}

    /**
     * Returns the default instance of the response, from which that of a retry is rebuilt. A command whose policy is
     * {@code DEDUPLICATED} must have one, and its message must have the option {@code result_number}.
     */
    default @Nullable Message emptyResponse() {
        return null;
    }

    /** Writes the command into a log entry. By default, it sets the field that has the type of the request. */
    default void encode(InternalRaftRequest.Builder entry) {
        var field = InternalRaftRequest.getDescriptor().getOneofs().getFirst().getFields().stream()
                .filter(each -> each.getMessageType().equals(request().getDescriptorForType()))
                .findAny()
                .orElseThrow();
        entry.setField(field, request());
    }

    /**
     * Returns the command with the values that the proposing member chooses for a lease that it grants (spec L-1, L-2).
     */
    default Command withLease(LongSupplier newLeaseId, long minTtlSeconds) {
        return this;
    }

    /**
     * A command that no client can send: only the code of a member builds it. It adds nothing to the state, and ignores
     * alarms.
     */
    interface Internal extends Command, Operation.Simple {
        @Override
        default Policy policy() {
            return Policy.write(Priority.ADMIN, Kind.ADMIN, Feature.ETCD, BlockedBy.NONE, Idempotence.IDEMPOTENT);
        }

        /** In etcd's logs, these commands name no user. */
        @Override
        default void authorize(Permissions caller, State state) {}
    }

    /**
     * The keys and leases that the effect of a command is about to write. The apply steps judge a command by this
     * declaration, so a command needs no checks of its own for quotas. An effect that puts a key or grants a lease
     * without declaring it violates an invariant of the state machine.
     */
    sealed interface Writes {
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
}
