package io.actd.statemachine;

import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Command.Effect;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.operation.State;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decorates every command, like the appliers in etcd's {@code server/etcdserver/apply}. A step sees only the commands
 * that have passed the checks of alarms and permissions. What it decides must depend only on the log, so that all
 * members agree.
 *
 * <p>The first two methods run on every member. The other three run only on the member that proposes the command.
 */
@ExtensionApi
public interface ApplyStep {
    /**
     * Runs a command by calling {@code next}, or answers it without running it. Writer thread only.
     *
     * @param next runs the later steps and then the command. It throws if the command is rejected, which has changed
     *     nothing
     * @throws io.actd.protocol.RequestException to reject the command
     */
    default Result apply(
            State state, InternalRaftRequest entry, Command command, Function<InternalRaftRequest, Result> next) {
        return next.apply(entry);
    }

    /**
     * Judges the effect of a command that has not written anything yet, and returns the effect to run instead. Like the
     * evaluation of the command itself, this only reads, and a proposer may call it on another thread.
     *
     * @throws io.actd.protocol.RequestException to reject the command
     */
    default Effect evaluate(State state, InternalRaftRequest entry, Effect effect) {
        return effect;
    }

    /**
     * Adds to a client's entry what the step needs from the proposing member. It may run on any thread.
     *
     * @param command as the client has sent it, without the values that the member chooses
     * @param id the client's request ID, if the policy of the command allows one
     */
    default void prepare(State state, InternalRaftRequest.Builder entry, Command command, @Nullable RequestId id) {}

    /**
     * Returns whether {@link #apply} would answer this entry without running its command. The proposer then admits it
     * even if the member is out of space, and finds its response in an installed snapshot. It may run on any thread,
     * and may read the store.
     */
    default boolean hasResult(State state, InternalRaftRequest entry) {
        return false;
    }

    /** Returns whether the proposer may raise NOSPACE, which stops all clients, if it has no space for this entry. */
    default boolean mayRaiseAlarm(State state, InternalRaftRequest entry) {
        return true;
    }
}
