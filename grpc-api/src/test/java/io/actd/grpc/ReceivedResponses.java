package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Collects the responses of a stream and its final status. */
public final class ReceivedResponses<Q, R> implements ClientResponseObserver<Q, R> {
    private final LinkedBlockingQueue<R> responses = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> terminated = new CompletableFuture<>();
    private final CompletableFuture<ClientCallStreamObserver<Q>> call = new CompletableFuture<>();

    @Override
    public void beforeStart(ClientCallStreamObserver<Q> requests) {
        call.complete(requests);
    }

    @Override
    public void onNext(R response) {
        responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
        terminated.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
        terminated.complete(Status.OK);
    }

    public R next() throws InterruptedException {
        var response = responses.poll(60, TimeUnit.SECONDS);
        assertNotNull(response, () -> "no response; final status: " + terminated.getNow(null));
        return response;
    }

    public boolean isQuiet() {
        return responses.isEmpty() && !terminated.isDone();
    }

    /** The status as {@code CODE text}. */
    public String status() throws Exception {
        var status = terminated.get(60, TimeUnit.SECONDS);
        return status.getCode() + " " + status.getDescription();
    }

    /** Resets the stream. */
    public void cancel() {
        call.join().cancel("enough", null);
    }
}
