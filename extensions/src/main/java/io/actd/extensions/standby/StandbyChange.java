package io.actd.extensions.standby;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyChangeResponse;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/** Has the {@link Standby} run an {@link OperatorCommand}, which goes on if its client disconnects. */
record StandbyChange(StandbyChangeRequest request, Supplier<ActorRef<Standby.Command>> standby)
        implements Procedure, Operation.ForRoot {
    @Override
    public Policy policy() {
        return Policy.write(Priority.ADMIN, Kind.TAKEOVER, Feature.STANDBY, BlockedBy.NONE, Idempotence.NONE)
                .with(Consistency.LINEARIZABLE);
    }

    @Override
    public CompletionStage<StandbyChangeResponse> execute(Call call) {
        EtcdError.NOT_A_STANDBY.throwIf(StandbyTable.of(call.state()).state().getPhase() == Phase.NONE);
        var result = new CompletableFuture<List<String>>();
        standby.get().tell(new Standby.Change(request, result));
        return result.thenApply(notes -> StandbyChangeResponse.newBuilder()
                .setHeader(call.state().header())
                .addAllNotes(notes)
                .build());
    }
}
