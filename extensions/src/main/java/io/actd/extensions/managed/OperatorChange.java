package io.actd.extensions.managed;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MemberRemoveResponse;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MemberDrainResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.requests.RpcException;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.operation.Operation;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Guards etcd's MemberAdd, MemberPromote and MemberRemove. While the leader manages the membership, the first two are
 * rejected, and a removal becomes a drain. While it is paused, all three work as in etcd.
 *
 * @param manual the operation of the core
 */
record OperatorChange(Procedure manual) implements Procedure, Operation.Delegating {
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** The errors of a removal that was certainly not proposed. */
    private static final Set<EtcdError> REJECTIONS = Set.of(EtcdError.UNHEALTHY, EtcdError.NOT_ENOUGH_STARTED);

    @Override
    public Message request() {
        return manual.request();
    }

    @Override
    public Operation delegate() {
        return manual;
    }

    @Override
    public CompletionStage<Message> execute(Call call) {
        if (!ManagedTable.of(call.member()).isEnabled()) return propose(call);
        // This member catches up first, because the client may just have paused or resumed through another one.
        var list = RpcMethods.operationOf(
                ClusterGrpc.getMemberListMethod(),
                MemberListRequest.newBuilder().setLinearizable(true).build());
        return call.execute(list, MemberListResponse.class).thenCompose(current -> executeManaged(call));
    }

    private CompletionStage<Message> executeManaged(Call call) {
        boolean paused = ManagedTable.of(call.member()).get().getSettings().getPaused();
        if (!(request() instanceof MemberRemoveRequest remove)) {
            EtcdError.MEMBERSHIP_MANAGED.throwIf(!paused);
            return propose(call);
        }
        var member = call.member().state().members().find(remove.getID());
        if (member == null || member.getName().isEmpty()) return propose(call); // no process could join again
        if (paused) return removeForGood(call, member.getName());
        return setDrained(call, member.getName(), true).thenCompose(drained -> {
            var removed = new CompletableFuture<Message>();
            awaitRemoval(call, member, DRAIN_TIMEOUT.dividedBy(POLL_INTERVAL), removed);
            return removed;
        });
    }

    /**
     * Removes a member so that it does not return. Drains the name first, because the process would otherwise join
     * again at once.
     */
    private CompletionStage<Message> removeForGood(Call call, String name) {
        if (ManagedTable.of(call.member()).isDrained(name)) return propose(call);
        return setDrained(call, name, true)
                .thenCompose(drained -> propose(call))
                .exceptionallyCompose(failure -> {
                    var error = RpcException.of(failure);
                    var failed = CompletableFuture.<Message>failedFuture(error);
                    return REJECTIONS.stream().anyMatch(error::is)
                            ? setDrained(call, name, false).thenCompose(cancelled -> failed)
                            : failed;
                });
    }

    private static void awaitRemoval(Call call, Member member, long pollsLeft, CompletableFuture<Message> removed) {
        var cluster = call.member().state().members();
        if (cluster.find(member.getID()) == null) {
            removed.complete(MemberRemoveResponse.newBuilder()
                    .setHeader(call.member().header(0))
                    .addAllMembers(cluster.all())
                    .build());
        } else if (!ManagedTable.of(call.member()).isDrained(member.getName())) {
            removed.completeExceptionally(
                    new RequestException(EtcdError.MEMBERSHIP_CHANGED, "the drain was cancelled"));
        } else if (pollsLeft == 0 || call.isAbandoned()) {
            removed.completeExceptionally(new RequestException(EtcdError.TIMEOUT));
        } else {
            call.processor().delay(POLL_INTERVAL).thenRun(() -> awaitRemoval(call, member, pollsLeft - 1, removed));
        }
    }

    private static CompletionStage<?> setDrained(Call call, String name, boolean drained) {
        var request = MemberDrainRequest.newBuilder().setName(name).setCancel(!drained);
        return call.execute(new ManagedCommands.Drain(request.build(), 0), MemberDrainResponse.class);
    }

    private CompletionStage<Message> propose(Call call) {
        return manual.execute(call).thenApply(Message.class::cast);
    }
}
