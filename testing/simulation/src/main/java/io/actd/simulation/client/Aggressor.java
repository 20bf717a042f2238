package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.UndoRequest;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;

/**
 * Floods a member with requests of one kind at a time, and sometimes vanishes before the responses. The
 * {@link LivenessChecker} and the lease checks make no allowance for it, so the other clients must be served as usual.
 * Its writes go through the log but change nothing, because a history with so many concurrent writes could not be
 * checked.
 */
public final class Aggressor extends Client {
    private static final long PAUSE_NANOS = 15_000_000_000L;
    /** Some requests have arrived after this time, and few are served. */
    private static final long ARRIVAL_NANOS = 500_000;

    private static final int LARGE_BYTES = 64 << 10;
    private static final ByteString ABSENT_KEY = ByteString.copyFromUtf8("aggressor");

    private final boolean hasExtensions;

    /**
     * Creates a client that sends nothing until it is started.
     *
     * @param hasExtensions whether the members serve undos
     */
    public Aggressor(Context context, boolean hasExtensions) {
        super(context, PAUSE_NANOS);
        this.hasExtensions = hasExtensions;
    }

    @Override
    void runRound() {
        var host = context.randomHost(random);
        switch (random.nextInt(6)) {
            case 0 -> flood(host, 4, write(LARGE_BYTES));
            case 1 ->
                flood(
                        host,
                        30,
                        RangeRequest.newBuilder()
                                .setKey(KeyRange.ZERO)
                                .setRangeEnd(KeyRange.ZERO)
                                .setSerializable(random.nextBoolean())
                                .build());
            case 2 -> flood(host, 10, hasExtensions ? undo(host) : write(10));
            default -> flood(host, 150, write(10)); // more than the window of a quiet log
        }
        start();
    }

    private void flood(Host host, int count, Message request) {
        var cancellations = new ArrayList<Runnable>();
        for (int i = 0; i < count; i++) {
            cancellations.add(call(host, RpcRequest.of(request).as("aggressor"), call -> {})::cancel);
        }
        after(ARRIVAL_NANOS + random.nextLong(ARRIVAL_NANOS), () -> {
            var server = host.server();
            boolean queued = server != null && server.queuedTasks() > 0;
            if (queued) context.recorder().count(CoverageEvent.CALL_QUEUED);
            if (random.nextInt(3) > 0) return;
            if (queued) context.recorder().count(CoverageEvent.QUEUED_CLIENT_VANISHED);
            cancellations.forEach(Runnable::run);
        });
    }

    private static Message write(int valueBytes) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(ABSENT_KEY).setVersion(1))
                .addSuccess(
                        RequestOp.newBuilder().setRequestPut(put(ABSENT_KEY.toStringUtf8(), "x".repeat(valueBytes))))
                .build();
    }

    private static Message undo(Host host) {
        var api = host.api();
        long revision = api == null ? 1 : api.state().store().revision();
        return UndoRequest.newBuilder()
                .setKey(ABSENT_KEY)
                .setToRevision(revision)
                .setUnchangedSince(revision)
                .build();
    }
}
