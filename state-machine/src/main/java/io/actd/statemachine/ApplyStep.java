package io.actd.statemachine;

import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.operation.Command.Effect;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.operation.State;
import java.util.function.Function;

/**
 * Decorates every command, like the appliers in etcd's {@code server/etcdserver/apply}. A step sees only the commands that have
 * passed the checks of alarms and permissions. What it decides must depend only on the log, so that all members agree.
 */
public interface ApplyStep {
    /**
     * Runs a command by calling {@code next}, or answers it without running it. Writer thread only.
     *
     * @param next runs the later steps and then the command. It throws if the command is rejected, which has changed nothing
     * @throws io.actd.protocol.RequestException to reject the command
     */
    default Result apply(State state, InternalRaftRequest entry, Function<InternalRaftRequest, Result> next) {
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
}
