package io.actd.simulation.client;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.requests.service.RpcMethods;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.HostClock;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.testkit.check.Operation;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Sends one request at a time to a member, and switches to a random member after a failure. Clients with an odd id give
 * half of their writes a request ID and retry those, sometimes even after a response. Some ranges are streamed.
 */
public final class KvClient extends Client {
    /**
     * The request rate of a client.
     *
     * @param thinkNanos the maximum time between a response and the next request
     * @param burst the maximum number of requests before a pause
     * @param pauseNanos the maximum pause
     */
    public record Pacing(long thinkNanos, int burst, long pauseNanos) {}

    private static final int MAX_ATTEMPTS = 4;

    private final LivenessChecker liveness;
    private final Workload workload;
    private final Pacing pacing;
    private final BooleanSupplier mayRetry;
    private Host server;
    private long requestIds;
    private int remainingInBurst;

    /** @param mayRetry whether a write that begins now may have a request ID */
    public KvClient(
            Context context, LivenessChecker liveness, Workload.Mix mix, Pacing pacing, BooleanSupplier mayRetry) {
        super(context, pacing.pauseNanos());
        this.mayRetry = mayRetry;
        this.liveness = liveness;
        this.pacing = pacing;
        this.workload = new Workload(clientId, mix, random.split());
        this.server = context.randomHost(random);
    }

    @Override
    long nextPauseNanos() {
        if (remainingInBurst-- > 0) return random.nextLong(pacing.thinkNanos());
        remainingInBurst = random.nextInt(pacing.burst());
        return super.nextPauseNanos();
    }

    @Override
    void runRound() {
        var request = workload.next();
        boolean reads =
                request instanceof RangeRequest || (request instanceof TxnRequest txn && ReadOnlyTxn.accepts(txn));
        if (request instanceof RangeRequest range && !range.getRangeEnd().isEmpty() && random.nextBoolean()) {
            stream(range);
        } else if (!reads && clientId % 2 == 1 && random.nextBoolean() && mayRetry.getAsBoolean()) {
            long now = context.queue().now();
            var id = HostClock.exactMillis(now) + "-" + clientId + "." + requestIds++;
            var write = new RetriedWrite(new Call(server, now, CallResult.NotSent.INSTANCE), context);
            attempt(RpcRequest.of(request).withId(id), write, 1);
        } else {
            callServer(RpcRequest.of(request), call -> finish(request, call));
        }
    }

    private void stream(RangeRequest range) {
        callServer(RpcRequest.of(RpcMethods.RANGE_STREAM, range), call -> {
            var result = call.result();
            if (result instanceof CallResult.Success(RangeStreamResponse chunks)) {
                context.recorder().count(CoverageEvent.RANGE_STREAMED);
                result = new CallResult.Success(chunks.getRangeResponse());
            } else if (range.getRevision() == 0 && result.is(EtcdError.COMPACTED)) {
                result = CallResult.Unknown.INSTANCE; // a compaction has passed the revision of the first chunk
            }
            finish(range, call.with(result));
        });
    }

    private void attempt(RpcRequest request, RetriedWrite write, int number) {
        callServer(request, call -> {
            write.onAttempt(request.message(), call);
            server = context.randomHost(random);
            boolean again = !Recorder.isKnown(call.result()) || (call.succeeded() && random.nextInt(4) == 0);
            if (again && number < MAX_ATTEMPTS && !isStopped()) attempt(request, write, number + 1);
            else finish(request.message(), write.asOneCall());
        });
    }

    private void callServer(RpcRequest request, Consumer<Call> then) {
        call(server, request, call -> {
            liveness.onCallCompleted(call.host(), call.startNanos(), call.result());
            then.accept(call);
        });
    }

    private void finish(Message request, Call call) {
        record(request, call);
        if (call.result() instanceof CallResult.Success(var response)) {
            workload.observeRevision(Operation.revision(response));
        } else {
            server = context.randomHost(random);
        }
        start();
    }
}
