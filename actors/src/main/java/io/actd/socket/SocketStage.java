package io.actd.socket;

import java.util.function.Consumer;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.StreamTcpException;
import org.apache.pekko.stream.SubscriptionWithCancelException;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.InHandler;
import org.apache.pekko.stream.stage.OutHandler;
import org.apache.pekko.util.ByteString;

/**
 * A {@link Connection} in a stream: bytes for the client go in, and the client's bytes come out. It takes more bytes only when the
 * socket has taken the earlier ones. A stream that completes closes the connection after its last byte; a stream that fails resets it.
 */
public final class SocketStage extends GraphStage<FlowShape<ByteString, ByteString>> {
    private final Inlet<ByteString> in = Inlet.create("SocketStage.in");
    private final Outlet<ByteString> out = Outlet.create("SocketStage.out");
    private final FlowShape<ByteString, ByteString> shape = FlowShape.of(in, out);
    private final Connection connection;

    /** Empty once the stream has them. */
    private ByteString first;

    /** @param first bytes that were read from the connection already; so the stage can run only once */
    public SocketStage(Connection connection, ByteString first) {
        this.connection = connection;
        this.first = first;
    }

    @Override
    public FlowShape<ByteString, ByteString> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends GraphStageLogic implements InHandler, OutHandler {
        private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
        private final Consumer<ByteString> reader = createAsyncCallback(this::onBytes)::invoke;

        private ByteString unsent = ByteString.emptyByteString();

        Logic() {
            super(shape);
            setHandler(in, this);
            setHandler(out, this);
        }

        @Override
        public void preStart() {
            setKeepGoing(true);
            connection.closed().whenComplete((done, reason) -> {
                if (reason != null)
                    inStage.invoke(() -> failStage(new StreamTcpException("the connection has ended: " + reason)));
            });
            pull(in);
        }

        @Override
        public void onPull() {
            if (first.isEmpty()) {
                connection.read(reader);
            } else {
                push(out, first);
                first = ByteString.emptyByteString();
            }
        }

        private void onBytes(ByteString bytes) {
            if (bytes.isEmpty()) complete(out);
            else if (!isClosed(out)) push(out, bytes);
        }

        @Override
        public void onPush() {
            unsent = grab(in);
            write();
        }

        private void write() {
            unsent = connection.write(unsent, () -> inStage.invoke(this::write));
            if (!unsent.isEmpty()) return;
            if (isClosed(in)) completeStage();
            else pull(in);
        }

        @Override
        public void onUpstreamFinish() {
            if (unsent.isEmpty()) completeStage();
        }

        @Override
        public void onUpstreamFailure(Throwable failure) {
            connection.reset(failure);
            failStage(failure);
        }

        /** The stream may still have bytes for the client, so only a failure ends the connection here. */
        @Override
        public void onDownstreamFinish(Throwable cause) {
            if (!(cause instanceof SubscriptionWithCancelException.NonFailureCancellation)) onUpstreamFailure(cause);
        }

        @Override
        public void postStop() {
            connection.close();
        }
    }
}
