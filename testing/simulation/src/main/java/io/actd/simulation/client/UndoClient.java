package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.Operation;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;

/**
 * Puts two values into a key, and then undoes the second. The history records the undo as a put of the first value,
 * so the checkers verify its effect. An undo whose guard is older than the second put must have none.
 */
public final class UndoClient {
    private static final int CLIENT_ID = -7;
    private static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final List<Host> hosts;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final SimulatedRpc rpc;
    private int rounds;
    private boolean inFlight;
    private boolean stopped;

    /** Creates a stopped client. */
    public UndoClient(List<Host> hosts, Recorder recorder, RunQueue queue, SplittableRandom random) {
        this.hosts = hosts;
        this.recorder = recorder;
        this.queue = queue;
        this.random = random;
        this.rpc = SimulatedRpc.of("undo", queue, random.split());
    }

    /** Schedules the next round. */
    public void start() {
        inFlight = false;
        rpc.process().after(random.nextLong(PAUSE_NANOS), "undo", () -> {
            if (stopped) return;
            inFlight = true;
            rounds++;
            var good = put("good");
            send(good, first -> send(put("bad"), second -> undo(good, first, random.nextInt(4) == 0 ? first : second)));
        });
    }

    /** Begins no more rounds. */
    public void stop() {
        stopped = true;
    }

    /** Returns whether no call is in flight. */
    public boolean isIdle() {
        return !inFlight;
    }

    private PutRequest put(String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k/undo" + rounds % 3))
                .setValue(ByteString.copyFromUtf8(value + rounds))
                .build();
    }

    private void send(PutRequest put, LongConsumer withRevision) {
        var host = hosts.get(random.nextInt(hosts.size()));
        long startNanos = queue.now();
        rpc.call(host, put, TIMEOUT_NANOS, result -> {
            recorder.recordCall(CLIENT_ID, host.name(), put, startNanos, result);
            if (result instanceof CallResult.Success success)
                withRevision.accept(Operation.revision(success.response()));
            else start();
        });
    }

    private void undo(PutRequest restored, long toRevision, long unchangedSince) {
        var undo = UndoRequest.newBuilder()
                .setKey(restored.getKey())
                .setToRevision(toRevision)
                .setUnchangedSince(unchangedSince);
        var host = hosts.get(random.nextInt(hosts.size()));
        long startNanos = queue.now();
        rpc.call(host, undo.build(), TIMEOUT_NANOS, result -> {
            // An undo that is left out of the history is reported if it has an effect after all.
            boolean refused = result instanceof CallResult.Failure failure
                    && (failure.error() == EtcdError.UNDO_CONFLICT || failure.error() == EtcdError.COMPACTED);
            var asPut = result instanceof CallResult.Success(UndoResponse done)
                    ? new CallResult.Success(
                            PutResponse.newBuilder().setHeader(done.getHeader()).build())
                    : result;
            if (!refused && unchangedSince > toRevision)
                recorder.recordCall(CLIENT_ID, host.name(), restored, startNanos, asPut);
            start();
        });
    }
}
