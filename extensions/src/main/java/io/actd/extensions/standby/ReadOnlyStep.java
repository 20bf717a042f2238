package io.actd.extensions.standby;

import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.InternalRaftRequest.CommandCase;
import io.actd.protocol.api.LeaseCheckpointResponse;
import io.actd.protocol.extension.StandbyState;
import io.actd.statemachine.ApplyStep;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.State;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Function;

/**
 * Rejects every command that could make a standby differ from its source, whether a client or a member has proposed it.
 */
final class ReadOnlyStep implements ApplyStep {
    /** These concern only the standby's own members and tokens. */
    private static final Set<CommandCase> ALLOWED = EnumSet.of(
            CommandCase.STANDBY_UPDATE,
            CommandCase.AUTHENTICATE,
            CommandCase.TOKEN_REVOKE,
            CommandCase.ALARM,
            CommandCase.CLUSTER_VERSION_SET,
            CommandCase.CLUSTER_MEMBER_ATTR_SET,
            CommandCase.DOWNGRADE_INFO_SET,
            CommandCase.MEMBERSHIP_SET,
            CommandCase.MEMBER_DRAIN,
            CommandCase.MANAGED_UPDATE);

    @Override
    public Operation.Result apply(
            State state,
            InternalRaftRequest entry,
            Command command,
            Function<InternalRaftRequest, Operation.Result> next) {
        var standby = StandbyTable.of(state).state();
        if (StandbyTable.acceptsWrites(standby.getPhase()) || ALLOWED.contains(entry.getCommandCase())) {
            return next.apply(entry);
        }
        // The leader's timers say nothing about a lease that is renewed on the source.
        if (entry.hasLeaseCheckpoint()) return Operation.Result.of(LeaseCheckpointResponse.newBuilder());
        throw refusal(standby);
    }

    static RequestException refusal(StandbyState standby) {
        return new RequestException(EtcdError.STANDBY_READ_ONLY, "write to its source " + standby.getSource());
    }
}
