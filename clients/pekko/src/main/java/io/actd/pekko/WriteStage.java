package io.actd.pekko;

import io.actd.client.AsyncStore;
import io.actd.client.Condition;
import io.actd.client.Op;
import io.actd.client.Result;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.stage.AbstractInOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/**
 * The stage behind {@link WriteFlow}. Pekko's {@code mapAsync} would not do: it lets a write overtake an earlier one to
 * the same key, and it drops the results before a failure.
 */
final class WriteStage<W extends Op, C> extends GraphStage<FlowShape<Pair<W, C>, Pair<Result, C>>> {
    private static final long MAX_HELD_BYTES = 16 << 20;

    private final Inlet<Pair<W, C>> in = Inlet.create("WriteFlow.in");
    private final Outlet<Pair<Result, C>> out = Outlet.create("WriteFlow.out");
    private final FlowShape<Pair<W, C>, Pair<Result, C>> shape = FlowShape.of(in, out);
    private final AsyncStore store;
    private final int maxInFlight;

    WriteStage(AsyncStore store, int maxInFlight) {
        if (maxInFlight <= 0) throw new IllegalArgumentException("maxInFlight must be positive: " + maxInFlight);
        this.store = store;
        this.maxInFlight = maxInFlight;
    }

    @Override
    public FlowShape<Pair<W, C>, Pair<Result, C>> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private CompletionStage<? extends Result> call(Op op) {
        try {
            if (op instanceof Op.Put put) return store.put(put);
            if (op instanceof Op.Delete delete) return store.delete(delete);
            if (op instanceof Op.Get get) return store.get(get);
            var txn = (Op.Txn) op;
            return store.when(txn.conditions().toArray(Condition[]::new))
                    .then(txn.then().toArray(Op[]::new))
                    .otherwise(txn.otherwise().toArray(Op[]::new))
                    .commit();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** A write whose result has not been emitted. */
    private final class Write {
        final long position;
        final Op op;
        final C context;
        final Footprint footprint;
        /** The later writes that wait for this one. */
        final List<Write> successors = new ArrayList<>();
        /** The number of earlier writes that this one waits for. */
        int predecessors;

        @Nullable
        Result result;

        Write(long position, Op op, C context) {
            this.position = position;
            this.op = op;
            this.context = context;
            this.footprint = new Footprint(op);
        }
    }

    /** Why the stream fails, once it has emitted the results of all writes before this position. */
    private record Failure(long position, Throwable cause) {}

    private final class Logic extends GraphStageLogic {
        private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
        private final Queue<Write> held = new ArrayDeque<>();
        private long heldBytes;
        private long accepted;
        private int calls;
        private @Nullable Failure failure;

        Logic() {
            super(shape);
            setHandlers(in, out, new AbstractInOutHandler() {
                @Override
                public void onPush() {
                    accept(grab(in));
                    advance();
                }

                @Override
                public void onPull() {
                    advance();
                }

                @Override
                public void onUpstreamFinish() {
                    advance();
                }

                @Override
                public void onUpstreamFailure(Throwable cause) {
                    failAt(accepted, cause);
                    advance();
                }
            });
        }

        private void accept(Pair<W, C> element) {
            var write = new Write(accepted++, element.first(), element.second());
            for (var earlier : held) {
                if (earlier.result == null && earlier.footprint.overlaps(write.footprint)) {
                    earlier.successors.add(write);
                    write.predecessors++;
                }
            }
            held.add(write);
            heldBytes += write.footprint.bytes();
            sendIfReady(write);
        }

        private void sendIfReady(Write write) {
            if (write.predecessors > 0 || (failure != null && failure.position < write.position)) return;
            calls++;
            call(write.op)
                    .whenComplete((result, cause) -> inStage.invoke(() -> {
                        calls--;
                        if (cause == null) onApplied(write, result);
                        else failAt(write.position, cause);
                        advance();
                    }));
        }

        private void onApplied(Write write, Result result) {
            write.result = result;
            for (var successor : write.successors) {
                successor.predecessors--;
                sendIfReady(successor);
            }
        }

        private void failAt(long position, Throwable cause) {
            if (failure == null || position < failure.position) failure = new Failure(position, cause);
        }

        private void advance() {
            var oldest = held.peek();
            if (oldest != null && oldest.result != null && isAvailable(out)) {
                held.remove();
                heldBytes -= oldest.footprint.bytes();
                push(out, Pair.create(oldest.result, oldest.context));
            }
            if (failure != null) {
                if (calls == 0 && accepted - held.size() == failure.position) failStage(failure.cause);
            } else if (isClosed(in)) {
                if (held.isEmpty()) completeStage();
            } else if (!hasBeenPulled(in) && held.size() < maxInFlight && heldBytes < MAX_HELD_BYTES) {
                pull(in);
            }
        }
    }
}
