package io.actd.requests;

import com.google.protobuf.Message;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.requests.memory.ConnectionShare;
import io.actd.requests.scheduler.Client;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What a {@link CallListener} sees of a {@link Call}. The methods are thread-safe. */
@ExtensionApi
public interface CallContext {
    /** Returns what the call does. For a streaming call, it is the operation of an empty request. */
    Operation operation();

    /** Returns the policy of the {@link #operation}. */
    Operation.Policy policy();

    /** Returns the kind of the client's request, also in a nested call. */
    Operation.Kind clientKind();

    /** Returns whether another operation has started this one, and not the client. */
    boolean isNested();

    /** Returns the client and its metadata. */
    Caller caller();

    /** Returns the credentials that the client has sent, also in a nested call that runs without them. */
    Caller.Credentials clientCredentials();

    /** Returns whose share the call uses. */
    Client client();

    /** Returns the user, or else the name in the certificate; null if there is neither, or if the token is invalid. */
    @Nullable
    String userName();

    /** Returns who the caller is, without authorizing the operation; null if the token is invalid. */
    @Nullable
    AuthInfo identity();

    /** Returns the outside issuer whose token identifies the client, such as its URL; null for any other client. */
    @Nullable
    String tokenIssuer();

    /**
     * Authorizes the operation, unless no user or role has changed since the last time, and returns the permissions.
     *
     * @throws RequestException if the caller's token is invalid, or a permission is missing
     */
    Permissions permissions();

    /** Returns when the client's request arrived, on the member's clock. */
    long startNanos();

    /** Returns how long the client's call has spent in a phase so far, in nanoseconds. For diagnosis only. */
    long nanosIn(Phase phase);

    /** Returns whether the call has waited for another client, as a lock does. */
    boolean isBlocking();

    /** Returns whether the call must no longer take effect, because it is abandoned or its deadline has passed. */
    boolean isUnwanted();

    /** Returns the applied state. Do not keep it, because a snapshot replaces it. */
    State state();

    /** Returns the member that serves the call. */
    MemberApi member();

    /** Returns the caller's share of a memory budget. */
    ConnectionShare memory(Budget budget);

    /**
     * Runs another operation for the same caller, with all its checks. Its response must be small. Dependent stages may
     * run on the applier's thread, and must not block. The future fails with the operation's error, which
     * {@link RpcException#of} turns into a status.
     */
    <R extends Message> CompletableFuture<R> execute(Operation other, Class<R> responseType);

    /** Returns the limits on a client's request. */
    RequestLimits limits();

    /** What a call waits for. */
    enum Phase {
        /** Its turn or its memory, in the transport and in the scheduler. */
        QUEUE,
        /** The leader's confirmation, and the entries before it. */
        READ_INDEX,
        /** Replication, the disks and the applier. */
        LOG,
        /** The store. */
        READ
    }
}
