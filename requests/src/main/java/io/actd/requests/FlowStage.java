package io.actd.requests;

import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.InHandler;
import org.apache.pekko.stream.stage.OutHandler;

/** A stream stage with one inlet and one outlet. */
public abstract class FlowStage<I, O> extends GraphStage<FlowShape<I, O>> {
    protected final Inlet<I> in = Inlet.create("in");
    protected final Outlet<O> out = Outlet.create("out");
    protected final FlowShape<I, O> shape = FlowShape.of(in, out);

    @Override
    public final FlowShape<I, O> shape() {
        return shape;
    }

    /** A logic that is itself the handler of both ports. */
    protected abstract class HandlerLogic extends GraphStageLogic implements InHandler, OutHandler {
        @SuppressWarnings("this-escape") // no handler is called before the stream starts
        protected HandlerLogic() {
            super(shape);
            setHandlers(in, out, this);
        }
    }
}
