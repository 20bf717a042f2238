package io.actd.api.http1;

import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.TLSProtocol.SslTlsInbound;
import org.apache.pekko.stream.TLSProtocol.SslTlsOutbound;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.stage.AbstractInOutHandler;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/** Joins the ports of a running stage to a server that runs within it. The stage's outlet must be ready for an element. */
final class Relay {
    private final GraphStageLogic stage;
    private final Inlet<SslTlsInbound> in;
    private final Outlet<SslTlsOutbound> out;
    private final GraphStageLogic.SubSourceOutlet<SslTlsInbound> toServer;
    private final GraphStageLogic.SubSinkInlet<SslTlsOutbound> fromServer;

    /** Null once the server has it. */
    private @Nullable SslTlsInbound first;

    /** @param first goes to the server before the elements of the stage's inlet */
    Relay(GraphStageLogic stage, FlowShape<SslTlsInbound, SslTlsOutbound> ports, SslTlsInbound first) {
        this.stage = stage;
        this.in = ports.in();
        this.out = ports.out();
        this.first = first;
        this.toServer = stage.new SubSourceOutlet<>("Relay.toServer");
        this.fromServer = stage.new SubSinkInlet<>("Relay.fromServer");
        var requests = new Requests();
        stage.setHandler(in, requests);
        toServer.setHandler(requests);
        var responses = new Responses();
        stage.setHandler(out, responses);
        fromServer.setHandler(responses);
        fromServer.pull();
    }

    /** The client, as the server sees it. */
    Flow<SslTlsOutbound, SslTlsInbound, NotUsed> client() {
        return Flow.fromSinkAndSource(fromServer.sink(), toServer.source());
    }

    private final class Requests extends AbstractInOutHandler {
        @Override
        public void onPull() {
            if (toServer.isAvailable()) {
                if (first != null) toServer.push(first);
                else if (stage.isAvailable(in)) toServer.push(stage.grab(in));
                first = null;
            }
            if (!stage.isAvailable(in) && !stage.hasBeenPulled(in)) stage.tryPull(in);
        }

        @Override
        public void onPush() {
            onPull();
        }

        @Override
        public void onDownstreamFinish(Throwable cause) {
            stage.cancel(in);
        }
    }

    private final class Responses extends AbstractInOutHandler {
        @Override
        public void onPull() {
            fromServer.pull();
        }

        @Override
        public void onPush() {
            stage.push(out, fromServer.grab());
        }
    }
}
