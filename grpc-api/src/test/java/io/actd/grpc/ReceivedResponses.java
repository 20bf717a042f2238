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
    private final LinkedBlockingQueue<R> answers = new LinkedBlockingQueue<>();
    private final CompletableFuture<Status> ended = new CompletableFuture<>();
    private final CompletableFuture<ClientCallStreamObserver<Q>> call = new CompletableFuture<>();

    @Override
    public void beforeStart(ClientCallStreamObserver<Q> requests) {
        call.complete(requests);
    }

    @Override
    public void onNext(R answer) {
        answers.add(answer);
    }

    @Override
    public void onError(Throwable failure) {
        ended.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
        ended.complete(Status.OK);
    }

    public R next() throws InterruptedException {
        var answer = answers.poll(20, TimeUnit.SECONDS);
        assertNotNull(answer, () -> "no response; final status: " + ended.getNow(null));
        return answer;
    }

    public boolean isQuiet() {
        return answers.isEmpty() && !ended.isDone();
    }

    /** The status as {@code CODE text}. */
    public String status() throws Exception {
        var status = ended.get(20, TimeUnit.SECONDS);
        return status.getCode() + " " + status.getDescription();
    }

    /** Resets the stream. */
    public void cancel() {
        call.join().cancel("enough", null);
    }
}
