package io.actd.statemachine.operation;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.Feature;
import io.actd.statemachine.range.DeferredResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request, with everything that a member must know to serve it safely. No method has a default, so an operation
 * does not compile until it has answered each question. The request processor and the applier act on the answers.
 *
 * <p>The effect is defined by a subtype, such as {@link Command} or {@link Query}. Operations are immutable. Their
 * methods reject the request by throwing {@link io.actd.protocol.RequestException}.
 */
@ExtensionApi
public interface Operation {
    /** Returns the request as the client sent it. */
    Message request();

    /** Returns how the request is classified and admitted. Must accept an invalid request too. */
    Policy policy();

    /**
     * Returns whether the leader includes the writes that only a follower knows to be committed (ADR 27). This is for
     * serializable requests that have no linearizable form.
     */
    default boolean isCurrentOnLeader() {
        return false;
    }

    /**
     * Rejects a request that is malformed in any state.
     *
     * @throws io.actd.protocol.RequestException if it is
     */
    void validate(RequestLimits limits);

    /**
     * Requires the permissions that the request needs. Called only while authentication is enabled.
     *
     * @throws io.actd.protocol.RequestException if the caller lacks one
     */
    void authorize(Permissions caller, State state);

    /**
     * Estimates a valid request. It must be quick, read only memory and not throw, except in a {@link Priority#BULK}
     * command.
     */
    Cost cost(State state);

    /**
     * The properties that follow from the request alone.
     *
     * @param feature what all members must support; until then the request fails with {@code not capable}
     */
    record Policy(
            Priority priority,
            Kind kind,
            Feature feature,
            BlockedBy blockedBy,
            Idempotence idempotence,
            Consistency consistency,
            ServedBy servedBy) {
        /** Returns the policy of a request that changes nothing, so that no alarm blocks it. */
        public static Policy read(
                Priority priority, Kind kind, Feature feature, Consistency consistency, ServedBy servedBy) {
            return new Policy(priority, kind, feature, BlockedBy.NONE, Idempotence.READ_ONLY, consistency, servedBy);
        }

        /**
         * Returns the policy of a request that changes something. Manual learners reject it, and it needs no read
         * index.
         */
        public static Policy write(
                Priority priority, Kind kind, Feature feature, BlockedBy blockedBy, Idempotence idempotence) {
            return new Policy(
                    priority, kind, feature, blockedBy, idempotence, Consistency.SERIALIZABLE, ServedBy.VOTERS);
        }

        /** Returns a copy of this kind. */
        public Policy with(Kind other) {
            return new Policy(priority, other, feature, blockedBy, idempotence, consistency, servedBy);
        }

        /** Returns a copy with this consistency. */
        public Policy with(Consistency other) {
            return new Policy(priority, kind, feature, blockedBy, idempotence, other, servedBy);
        }
    }

    /** The classes of work, each of which has a reserved share of an overloaded member. */
    enum Priority {
        /** Status and health, which even a member with a corrupt store or without memory for calls reports. */
        STATUS,
        /** Leases, locks and elections. */
        LEASE,
        /** Administration, with which an operator ends an incident. */
        ADMIN,
        /** Reads and writes of keys. */
        NORMAL,
        /** Work that grows with the store, however small the request is. */
        BULK;

        /** Returns whether the class has memory that reads and writes of keys cannot use up. */
        public boolean isPrivileged() {
            return this != NORMAL && this != BULK;
        }
    }

    /** What a request is about. The audit log, the failover and a standby decide by it how they treat the request. */
    enum Kind {
        /** Reads keys, or a report about them. */
        READ,
        /** Changes keys or their history. */
        WRITE,
        /** Creates a watch. */
        WATCH,
        /** Grants, renews, revokes or reads leases. */
        LEASE,
        /** Takes part in a lock or an election, or observes one. */
        LOCK,
        /** Issues or ends a token, or asks whether one is needed. */
        LOGIN,
        /** Reads or changes users and roles. */
        AUTH,
        /** Reads the log for a continuous backup. */
        BACKUP,
        /** Carries no data: a health check, or a message that only steers an open stream. */
        CONTROL,
        /** Lists the members, or reports the status of one. */
        DISCOVERY,
        /** Concerns only the members of this cluster, and none of its data. */
        MAINTENANCE,
        /** Changes which cluster serves the clients, and so must work in every state. */
        TAKEOVER,
        /** Any other request of an operator, or of a member itself. */
        ADMIN;

        /** Returns whether an operator inspects or repairs the cluster with it. */
        public boolean isOperatorRequest() {
            return this == DISCOVERY || this == MAINTENANCE || this == TAKEOVER || this == ADMIN;
        }
    }

    /** The alarms during which a request fails (spec MT-7, MT-8). */
    enum BlockedBy {
        NONE,
        CORRUPT,
        ANY_ALARM
    }

    /** What happens if a client repeats a request. */
    enum Idempotence {
        /** The request has no effect. */
        READ_ONLY,
        /** A repetition has no further effect, although it may fail. A request ID is ignored. */
        IDEMPOTENT,
        /** With a request ID, a repetition has no effect and gets the first response. Only for a {@link Command}. */
        DEDUPLICATED,
        /** A repetition may take effect again. A request ID is ignored. */
        NONE
    }

    /** How recent the member's state must be before the request runs. */
    enum Consistency {
        /** Any applied state will do (spec RG-2). */
        SERIALIZABLE,
        /** The leader serves the request, so this member's state does not matter. */
        LEADER,
        /** Everything that was committed before the request must be applied (spec RG-1). */
        LINEARIZABLE,
        /** Linearizable, for a request that etcd sends through its log: it has the errors of a write (spec LM-1). */
        REPLICATED;

        /** Returns the consistency that the {@code serializable} field of a request asks for. */
        public static Consistency of(boolean serializable) {
            return serializable ? SERIALIZABLE : LINEARIZABLE;
        }
    }

    /** The members that serve a request (spec M-14). Replicas serve all requests. */
    enum ServedBy {
        VOTERS,
        /** Voters, and learners on which the operator has enabled linearizable reads. */
        READERS,
        ALL,
        /**
         * All members, even one that has started without a quorum and serves nothing else. Its state may be out of
         * date.
         */
        ALL_WITHOUT_QUORUM
    }

    /** How long a request occupies a thread, apart from sending a large response. */
    enum Work {
        /** In proportion to the size of the request, and without reading the store. It may run on an event loop. */
        LOOKUP,
        /** A large report from memory, which must not wait for reads of a stalled disk. */
        REPORT,
        /** Checking the signature of a token. */
        VERIFY,
        /** A few records of the store. */
        READ,
        /** A short range, or one piece of a large response or of a watch's history. */
        CHUNK,
        /** A pass over part of the index, or a bounded number of records. */
        PAGE,
        /** A pass over the whole store. */
        SCAN;

        /** Returns the work of reading a small response, or of measuring a large one. */
        public static Work of(DeferredResponse response) {
            return response.isPointRead() ? READ : response.needsTwoPasses() ? PAGE : CHUNK;
        }
    }

    /**
     * An upper estimate of what a request takes. A request that adds no bytes is accepted however full the member is.
     *
     * @param spaceBytes charged against the space quota (spec MT-6)
     * @param heapBytes added to the heap of every member
     * @param budget where the heap is counted
     */
    record Cost(Work work, long spaceBytes, long heapBytes, MemoryBudgets.Budget budget) {
        /** The space that a put takes beyond its key and value (spec MT-6). */
        public static final long PUT_OVERHEAD_BYTES = 256;

        public static final Cost LOOKUP = ofState(0, 0);
        public static final Cost READ = LOOKUP.with(Work.READ);
        public static final Cost PAGE = LOOKUP.with(Work.PAGE);
        public static final Cost SCAN = LOOKUP.with(Work.SCAN);

        /** Returns a copy with this work. For a command, anything but a lookup means that it takes long to apply. */
        public Cost with(Work other) {
            return new Cost(other, spaceBytes, heapBytes, budget);
        }

        /** Returns the cost of a command that adds keys, revisions or leases. */
        public static Cost ofState(long spaceBytes, long heapBytes) {
            return new Cost(Work.LOOKUP, spaceBytes, heapBytes, MemoryBudgets.Budget.STATE);
        }

        /** Returns the cost of a command that adds users, roles, permissions or alarms. */
        public static Cost ofAuth(long heapBytes) {
            return new Cost(Work.LOOKUP, 0, heapBytes, MemoryBudgets.Budget.AUTH);
        }
    }

    /**
     * What a successful command or query returns.
     *
     * @param response without the key-values, if there is a deferred response
     * @param deferred the complete response if its key-values are still in the store; otherwise null
     * @param events null if the revision did not advance
     */
    record Result(
            Message response,
            @Nullable DeferredResponse deferred,
            @Nullable RevisionEvents events) {
        /** Returns the result for a complete response and no changes to keys. */
        public static Result of(Message.Builder response) {
            return new Result(response.build(), null, null);
        }

        /** Returns the result of a read of key-values. */
        public static Result of(DeferredResponse response) {
            return new Result(response.skeleton(), response, null);
        }

        /** Returns a copy that makes watchers read the changes up to this revision from the store. */
        public Result withOmittedEvents(long revision) {
            return new Result(response, deferred, new RevisionEvents(revision, List.of()));
        }

        /**
         * Returns the result with its key-values in the response, if {@link DeferredResponse#readIfCached} has them.
         */
        public Result readIfCached() {
            var whole = deferred == null ? null : deferred.readIfCached();
            return whole == null ? this : new Result(whole, null, events);
        }
    }

    /**
     * Limits on what clients write (spec requests.md).
     *
     * @param maxRequestBytes the largest encoded command
     * @param maxTxnOps the limit of spec TX-2
     * @param quotaBytes the effective space quota, as Status reports it; 0 or less for none
     */
    record RequestLimits(int maxRequestBytes, int maxTxnOps, long quotaBytes) {
        /** How much a request message may exceed {@code maxRequestBytes}. */
        private static final int MESSAGE_OVERHEAD_BYTES = 512 * 1024;

        /** Throws {@link IllegalArgumentException} if a maximum is negative, or the size is 0. */
        public RequestLimits {
            if (maxRequestBytes <= 0) throw new IllegalArgumentException("maxRequestBytes " + maxRequestBytes);
            if (maxTxnOps < 0) throw new IllegalArgumentException("maxTxnOps " + maxTxnOps);
        }

        /** Returns the size of the largest message that is accepted from a client. */
        public int maxReceiveBytes() {
            return maxRequestBytes + MESSAGE_OVERHEAD_BYTES;
        }
    }

    /**
     * A variant of another operation. It has the same checks, so that a change to that operation cannot leave it
     * behind.
     */
    interface Delegating extends Operation {
        /** Returns the operation that answers whatever this one does not override. */
        Operation delegate();

        @Override
        default Policy policy() {
            return delegate().policy();
        }

        @Override
        default void validate(RequestLimits limits) {
            delegate().validate(limits);
        }

        @Override
        default void authorize(Permissions caller, State state) {
            delegate().authorize(caller, state);
        }

        @Override
        default Cost cost(State state) {
            return delegate().cost(state);
        }
    }

    /** Like a {@link ForUser}, but the user needs the root role. */
    interface ForRoot extends ForUser {
        @Override
        default void authorize(Permissions caller, State state) {
            caller.requireRoot();
        }
    }

    /** An operation that any authenticated user may call. */
    interface ForUser extends Simple {

        @Override
        default void authorize(Permissions caller, State state) {
            caller.requireUser();
        }
    }

    /** An operation for which every request is valid and costs only a lookup, unless it says otherwise. */
    interface Simple extends Operation {
        @Override
        default void validate(RequestLimits limits) {}

        @Override
        default Cost cost(State state) {
            return Cost.LOOKUP;
        }
    }
}
