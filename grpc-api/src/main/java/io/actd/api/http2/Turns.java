package io.actd.api.http2;

import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.AbruptStageTerminationException;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of one connection in their order, one at a time: as tasks of the default dispatcher, or after {@link
 * #requireStage} in a stage of a stream. The connection bounds the queue: it has one step at most for each kind of event.
 */
final class Turns {
    private final Materializer materializer;
    private final Consumer<Throwable> onFailure;
    private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();
    /** Steps that wait or run. The thread that raises it from 0 starts a turn. */
    private final AtomicInteger unfinished = new AtomicInteger();

    private final Runnable turn = this::turn;
    private volatile Executor runner;
    private @Nullable GraphStageLogic stage;
    private boolean wantsStage;
    private boolean ended;

    /** @param onFailure runs in a turn after a step has thrown, or the stage has failed; it must end the connection */
    Turns(Materializer materializer, Consumer<Throwable> onFailure) {
        this.materializer = materializer;
        this.onFailure = onFailure;
        this.runner = materializer.executionContext();
    }

    /** Any thread. */
    void execute(Runnable step) {
        steps.add(step);
        if (unfinished.getAndIncrement() == 0) runner.execute(turn);
    }

    private void turn() {
        try {
            steps.remove().run();
            if (wantsStage) {
                wantsStage = false;
                Source.fromGraph(new Stage()).run(materializer);
                return; // the stage ends this turn
            }
        } catch (Throwable e) {
            onFailure.accept(e);
            throw e;
        }
        endTurn();
    }

    private void endTurn() {
        if (unfinished.decrementAndGet() > 0) runner.execute(turn);
    }

    /** As {@link Transport#requireStage}. */
    boolean requireStage() {
        wantsStage = stage == null;
        return !wantsStage;
    }

    GraphStageLogic stage() {
        return Objects.requireNonNull(stage, "the connection has no stage");
    }

    /** Called in a turn when the connection has ended. Later steps may be dropped. */
    void end() {
        ended = true;
        if (stage != null) stage.completeStage();
    }

    /** Emits nothing. The streams of bodies run in its actor. */
    private final class Stage extends GraphStage<SourceShape<NotUsed>> {
        private final SourceShape<NotUsed> shape = SourceShape.of(Outlet.create("Turns.out"));

        @Override
        public SourceShape<NotUsed> shape() {
            return shape;
        }

        @Override
        public GraphStageLogic createLogic(Attributes attributes) {
            return new GraphStageLogic(shape) {
                {
                    setHandler(shape.out(), eagerTerminateOutput());
                }

                @Override
                public void preStart() {
                    stage = this;
                    runner = this.<Runnable>createAsyncCallback(Runnable::run)::invoke;
                    endTurn();
                }

                @Override
                public void postStop() {
                    if (!ended) onFailure.accept(new AbruptStageTerminationException(this));
                }
            };
        }
    }
}
