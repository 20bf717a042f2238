package io.actd.api.http2;

import org.apache.pekko.http.impl.engine.server.HttpAttributes;
import org.apache.pekko.http.impl.engine.server.ServerTerminator;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.TLSProtocol.SendBytes;
import org.apache.pekko.stream.TLSProtocol.SessionBytes;
import org.apache.pekko.stream.TLSProtocol.SslTlsInbound;
import org.apache.pekko.stream.TLSProtocol.SslTlsOutbound;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.GraphStageWithMaterializedValue;
import org.apache.pekko.stream.stage.InHandler;
import org.apache.pekko.stream.stage.OutHandler;
import org.apache.pekko.util.ByteString;
import scala.Tuple2;

/** Serves HTTP/2 as a stage behind Pekko's TLS. It needs pekko-http's attributes with the client's address and the TLS session. */
public final class TlsTransport
        extends GraphStageWithMaterializedValue<FlowShape<SslTlsInbound, SslTlsOutbound>, ServerTerminator> {
    private final Inlet<SslTlsInbound> in = Inlet.create("TlsTransport.in");
    private final Outlet<SslTlsOutbound> out = Outlet.create("TlsTransport.out");
    private final FlowShape<SslTlsInbound, SslTlsOutbound> shape = FlowShape.of(in, out);
    private final Http2Settings settings;

    public TlsTransport(Http2Settings settings) {
        this.settings = settings;
    }

    @Override
    public FlowShape<SslTlsInbound, SslTlsOutbound> shape() {
        return shape;
    }

    @Override
    public Tuple2<GraphStageLogic, ServerTerminator> createLogicAndMaterializedValue(Attributes attributes) {
        var logic = new Logic(attributes);
        return new Tuple2<>(logic, logic.connection);
    }

    private final class Logic extends GraphStageLogic implements InHandler, OutHandler, Transport {
        private final AsyncCallback<Runnable> inStage = createAsyncCallback(Runnable::run);
        private final Http2Connection connection;

        Logic(Attributes attributes) {
            super(shape);
            var client =
                    attributes.getAttribute(HttpAttributes.RemoteAddress.class).orElseThrow();
            var session =
                    attributes.getAttribute(HttpAttributes.TLSSessionInfo.class).map(tls -> tls.session());
            this.connection = new Http2Connection(settings, this, client.address(), session.orElse(null));
            setHandler(in, this);
            setHandler(out, this);
        }

        @Override
        public void preStart() {
            connection.onStart();
            pull(in);
        }

        @Override
        public void onPush() {
            connection.onBytes(
                    grab(in) instanceof SessionBytes received ? received.bytes() : ByteString.emptyByteString());
        }

        @Override
        public void onPull() {
            connection.flush();
        }

        @Override
        public void postStop() {
            connection.onEnd();
        }

        @Override
        public void execute(Runnable step) {
            inStage.invoke(step);
        }

        @Override
        public void read() {
            if (!hasBeenPulled(in)) tryPull(in);
        }

        @Override
        public boolean isWritable() {
            return isAvailable(out);
        }

        @Override
        public void write(ByteString bytes) {
            push(out, new SendBytes(bytes));
        }

        @Override
        public void close() {
            completeStage();
        }

        @Override
        public void reset(Throwable reason) {
            failStage(reason);
        }

        @Override
        public boolean requireStage() {
            return true;
        }

        @Override
        public GraphStageLogic stage() {
            return this;
        }
    }
}
