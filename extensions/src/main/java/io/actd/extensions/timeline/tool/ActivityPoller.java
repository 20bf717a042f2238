package io.actd.extensions.timeline.tool;

import io.actd.grpc.client.RpcClient;
import io.actd.protocol.extension.ClientActivityRequest;
import io.actd.protocol.extension.ClientActivityResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Asks one member for its client activity in the background, so that a member that is down does not hold up the others.
 */
final class ActivityPoller implements AutoCloseable {
    /** @param error empty if the member has responded; otherwise the activity is empty */
    record Report(String member, ClientActivityResponse activity, String error) {}

    private final String member;
    private final RpcClient.Settings settings;
    private final ExecutorService thread =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
    private volatile RpcClient client;
    private Future<ClientActivityResponse> response =
            CompletableFuture.completedFuture(ClientActivityResponse.getDefaultInstance());
    private boolean pending;

    ActivityPoller(String member, RpcClient.Settings settings) {
        this.member = member;
        this.settings = settings;
        this.client = new RpcClient(settings);
    }

    /** Sends a request, unless the outcome of the previous one is still to be reported. */
    void request() {
        if (!pending) {
            response = thread.submit(() ->
                    client.call(ExtensionGrpc.getClientActivityMethod(), ClientActivityRequest.getDefaultInstance()));
        }
        pending = true;
    }

    Report await(long timeoutNanos) throws InterruptedException {
        pending = false;
        try {
            return new Report(member, response.get(timeoutNanos, TimeUnit.NANOSECONDS), "");
        } catch (TimeoutException e) {
            pending = true;
            return new Report(member, ClientActivityResponse.getDefaultInstance(), "no response");
        } catch (ExecutionException e) {
            client.close();
            client = new RpcClient(settings); // logs in again
            var cause = Objects.requireNonNullElse(e.getCause(), e);
            return new Report(member, ClientActivityResponse.getDefaultInstance(), String.valueOf(cause.getMessage()));
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        client.close();
    }
}
