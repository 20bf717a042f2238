package io.actd.requests.cluster;

import io.actd.actors.api.MemberChange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberListResponse;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MemberDrainResponse;
import io.actd.requests.Call;
import io.actd.requests.RpcException;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.cluster.ManagedCommands;
import io.actd.statemachine.cluster.MemberList;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A change that a client requests through etcd's Cluster service. Managed membership rejects some, and turns a removal into a drain. */
record OperatorChange(MemberChange change, Call call) {
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** The errors of a removal that was certainly not proposed. */
    private static final Set<EtcdError> REJECTIONS = Set.of(EtcdError.UNHEALTHY, EtcdError.NOT_ENOUGH_STARTED);

    /** Returns the members after the change. */
    CompletableFuture<MemberListResponse> execute() {
        if (!cluster().managed().isEnabled() || change instanceof MemberChange.Update) return propose();
        // Catches up first, because the client may just have paused or resumed through another member.
        var list = new MemberList(
                MemberListRequest.newBuilder().setLinearizable(true).build());
        return call.execute(list, MemberListResponse.class).thenCompose(current -> executeManaged());
    }

    private CompletableFuture<MemberListResponse> executeManaged() {
        boolean paused = cluster().managed().get().getSettings().getPaused();
        if (!(change instanceof MemberChange.Remove)) {
            EtcdError.MEMBERSHIP_MANAGED.throwIf(!paused);
            return propose();
        }
        var member = cluster().find(change.memberId());
        if (member == null || member.getName().isEmpty()) return propose(); // no process could join again
        var name = member.getName();
        return paused ? removeForGood(name) : setDrained(name, true).thenCompose(drained -> awaitRemoval(name));
    }

    /** Drains the name first, because the process would otherwise join again at once. */
    private CompletableFuture<MemberListResponse> removeForGood(String name) {
        if (cluster().managed().isDrained(name)) return propose();
        return setDrained(name, true).thenCompose(drained -> propose()).exceptionallyCompose(failure -> {
            var error = RpcException.of(failure);
            var failed = CompletableFuture.<MemberListResponse>failedFuture(error);
            return REJECTIONS.stream().anyMatch(error::is)
                    ? setDrained(name, false).thenCompose(cancelled -> failed)
                    : failed;
        });
    }

    private CompletableFuture<MemberListResponse> awaitRemoval(String name) {
        var removed = new CompletableFuture<MemberListResponse>();
        poll(name, DRAIN_TIMEOUT.dividedBy(POLL_INTERVAL), removed);
        return removed;
    }

    private void poll(String name, long pollsLeft, CompletableFuture<MemberListResponse> removed) {
        if (cluster().find(change.memberId()) == null)
            removed.complete(MemberListResponse.newBuilder()
                    .addAllMembers(cluster().all())
                    .build());
        else if (!cluster().managed().isDrained(name))
            removed.completeExceptionally(
                    new RequestException(EtcdError.MEMBERSHIP_CHANGED, "the drain was cancelled"));
        else if (pollsLeft == 0 || call.isAbandoned())
            removed.completeExceptionally(new RequestException(EtcdError.TIMEOUT));
        else call.processor().delay(POLL_INTERVAL).thenRun(() -> poll(name, pollsLeft - 1, removed));
    }

    private CompletableFuture<?> setDrained(String name, boolean drained) {
        var request = MemberDrainRequest.newBuilder().setName(name).setCancel(!drained);
        return call.execute(new ManagedCommands.Drain(request.build(), 0), MemberDrainResponse.class);
    }

    private CompletableFuture<MemberListResponse> propose() {
        return Call.ask(callback -> call.member().changeMembers(change, callback), MemberListResponse.class);
    }

    private ClusterTable cluster() {
        return call.member().state().members();
    }
}
