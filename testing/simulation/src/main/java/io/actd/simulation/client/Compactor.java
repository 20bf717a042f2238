package io.actd.simulation.client;

import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.simulation.cluster.RpcRequest;
import java.util.function.LongSupplier;

/** Compacts the store at random intervals, but never beyond the revision that the recording watch has seen. */
public final class Compactor extends Client {
    private final LongSupplier seenRevision;

    /** @param everyNanos the maximum time between two compactions */
    public Compactor(Context context, LongSupplier seenRevision, long everyNanos) {
        super(context, everyNanos);
        this.seenRevision = seenRevision;
    }

    @Override
    void runRound() {
        long revision = seenRevision.getAsLong() - random.nextInt(20);
        if (revision <= 1) start();
        else send(CompactionRequest.newBuilder().setRevision(revision).build(), this::defragment);
    }

    /** The store is too small to do that by itself. */
    private void defragment(Call compaction) {
        call(compaction.host(), RpcRequest.of(DefragmentRequest.getDefaultInstance()), call -> start());
    }
}
