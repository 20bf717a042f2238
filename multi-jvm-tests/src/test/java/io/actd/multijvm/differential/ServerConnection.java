package io.actd.multijvm.differential;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.Message;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.DuplexStream;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.client.WatchStreamClient;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** A connection and some watch streams to one of the two servers. */
final class ServerConnection implements AutoCloseable {
    static final int STREAMS = 3;

    private final EtcdClient client;
    private final List<WatchStreamClient> streams = new ArrayList<>();
    private final WatchStreamClient log;
    private final int[] created = new int[STREAMS];
    private final int[] sorted = new int[STREAMS]; // the number of responses of each stream that are in byWatcher
    private final Map<Step.WatcherId, List<WatchResponse>> byWatcher = new HashMap<>();

    ServerConnection(String endpoint) {
        client = EtcdClient.connect(endpoint);
        for (int i = 0; i < STREAMS; i++) streams.add(client.watch());
        log = client.watch();
        log.createForAll(1);
    }

    /** Starts the step. Unary calls run at both servers at the same time. */
    CompletableFuture<StepResult> start(Step step) {
        return switch (step) {
            case Step.Call<?, ?> call -> call(call);
            case Step.OpenWatch open -> CompletableFuture.completedFuture(open(open));
            case Step.CancelWatch cancel -> CompletableFuture.completedFuture(cancel(cancel.watcher()));
            case Step.KeepAlive keepAlive ->
                CompletableFuture.completedFuture(new StepResult.Success(client.keepAliveOnce(keepAlive.lease())));
            case Step.GrantAndRevoke grant -> CompletableFuture.completedFuture(grantAndRevoke(grant.ttl()));
            case Step.AwaitWatches await -> throw new IllegalArgumentException("for both sides at once");
        };
    }

    private <Q extends Message, R extends Message> CompletableFuture<StepResult> call(Step.Call<Q, R> call) {
        CompletableFuture<StepResult> outcome = new CompletableFuture<>();
        Futures.addCallback(
                client.send(call.method(), call.request()),
                new FutureCallback<R>() {
                    @Override
                    public void onSuccess(R response) {
                        outcome.complete(new StepResult.Success(response));
                    }

                    @Override
                    public void onFailure(Throwable failure) {
                        outcome.complete(StepResult.Failure.of(Status.fromThrowable(failure)));
                    }
                },
                MoreExecutors.directExecutor());
        return outcome;
    }

    private StepResult open(Step.OpenWatch open) {
        WatchStreamClient stream = streams.get(open.stream());
        int before = created[open.stream()]++;
        stream.create(open.request());
        List<WatchResponse> responses = awaitResponses(stream.stream(), WatchResponse::getCreated, before + 1);
        return new StepResult.Success(responses.get(before));
    }

    private StepResult cancel(Step.WatcherId watcher) {
        WatchStreamClient stream = streams.get(watcher.stream());
        stream.cancel(watcher.id());
        return new StepResult.Success(awaitResponses(stream.stream(), response -> isCancellation(response, watcher), 1)
                .get(0));
    }

    private static boolean isCancellation(WatchResponse response, Step.WatcherId watcher) {
        return response.getCanceled() && !response.getCreated() && response.getWatchId() == watcher.id();
    }

    private static List<WatchResponse> awaitResponses(
            DuplexStream<?, WatchResponse> stream, Predicate<WatchResponse> property, int count) {
        return Await.value("watch response", () -> {
            List<WatchResponse> found =
                    stream.responses().stream().filter(property).toList();
            return found.size() >= count ? Optional.of(found) : Optional.empty();
        });
    }

    private StepResult grantAndRevoke(long ttl) {
        LeaseGrantResponse granted = client.call(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setTTL(ttl).build());
        if (granted.getID() <= 0) {
            return new StepResult.Failure(Status.Code.INTERNAL, "chose id " + granted.getID()); // spec L-1 forbids it
        }
        client.call(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(granted.getID()).build());
        return new StepResult.Success(granted.toBuilder().clearID().build());
    }

    /** All events up to this revision; waits until they have come. */
    List<Event> log(long revision) {
        return Await.value("log up to " + revision, () -> {
            List<Event> events = log.events(0);
            long last =
                    events.isEmpty() ? 1 : events.get(events.size() - 1).getKv().getModRevision();
            return last >= revision ? Optional.of(events) : Optional.empty();
        });
    }

    /** All responses for one watcher so far, except the response to its create request. */
    List<WatchResponse> responses(Step.WatcherId watcher) {
        for (int stream = 0; stream < STREAMS; stream++) {
            List<WatchResponse> fresh = streams.get(stream).stream().responsesFrom(sorted[stream]);
            sorted[stream] += fresh.size();
            for (WatchResponse response : fresh) {
                if (!response.getCreated()) {
                    byWatcher
                            .computeIfAbsent(
                                    new Step.WatcherId(stream, response.getWatchId()), key -> new ArrayList<>())
                            .add(response);
                }
            }
        }
        return byWatcher.getOrDefault(watcher, List.of());
    }

    /** All events of one watcher so far. */
    List<Event> events(Step.WatcherId watcher) {
        return responses(watcher).stream()
                .flatMap(response -> response.getEventsList().stream())
                .toList();
    }

    @Override
    public void close() {
        streams.forEach(WatchStreamClient::close);
        log.close();
        client.close();
    }
}
