package io.actd.pekko;

import io.actd.client.Op;
import io.actd.client.OutcomeUnknownException;
import io.actd.client.Result;
import io.actd.client.Store;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.FlowWithContext;

/**
 * Puts, deletes and transactions as Pekko flows. Each element is one call, and the results are emitted in the order of
 * the elements. A write is sent only when all earlier ones that name one of its keys have been applied; ranges,
 * conditions and the reads of a transaction count too. Other writes run concurrently, and may be applied in any order.
 *
 * <p>If a write fails, the flow emits the results of all earlier ones, waits for the calls in flight, and fails with
 * the exception of that write. It was not applied, unless that is an {@link OutcomeUnknownException}. Later writes to
 * other keys may have been applied, but none that had to wait for it. A supervision strategy cannot skip it. A
 * transaction whose conditions do not hold is not a failure.
 *
 * <p>If the upstream fails, the writes that the flow has accepted are finished first. If the downstream cancels, no
 * further write is sent, and those in flight may be applied.
 */
public final class WriteFlow {
    private WriteFlow() {}

    /**
     * Applies each write, and emits its result.
     *
     * @param maxInFlight the flow backpressures while it holds this many writes, or 16 MiB of them, whose results it
     *     has not emitted
     * @throws IllegalArgumentException if {@code maxInFlight} is not positive
     */
    public static <W extends Op> Flow<W, Result, NotUsed> create(Store store, int maxInFlight) {
        return Flow.<W>create()
                .map(write -> Pair.create(write, NotUsed.getInstance()))
                .via(new WriteStage<W, NotUsed>(store.async(), maxInFlight))
                .map(Pair::first);
    }

    /**
     * Like {@link #create}, and passes the context of each write on, such as an offset to commit. When a context is
     * emitted, its write and all earlier ones have been applied.
     */
    public static <W extends Op, C> FlowWithContext<W, C, Result, C, NotUsed> withContext(
            Store store, int maxInFlight) {
        return FlowWithContext.fromPairs(Flow.fromGraph(new WriteStage<W, C>(store.async(), maxInFlight)));
    }
}
