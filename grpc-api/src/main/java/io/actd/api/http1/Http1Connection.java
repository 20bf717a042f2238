package io.actd.api.http1;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.http.impl.engine.server.HttpAttributes;
import org.apache.pekko.http.impl.engine.server.ServerTerminator;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.Connection;
import org.apache.pekko.http.scaladsl.Http;
import org.apache.pekko.stream.ActorAttributes;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.FlowShape;
import org.apache.pekko.stream.Inlet;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.TLSProtocol.SendBytes;
import org.apache.pekko.stream.TLSProtocol.SessionBytes;
import org.apache.pekko.stream.TLSProtocol.SslTlsInbound;
import org.apache.pekko.stream.TLSProtocol.SslTlsOutbound;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.stream.stage.GraphStageWithMaterializedValue;
import org.apache.pekko.stream.stage.InHandler;
import org.apache.pekko.stream.stage.OutHandler;
import org.apache.pekko.stream.stage.TimerGraphStageLogic;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.concurrent.duration.FiniteDuration;

/**
 * The server's side of an HTTP/1 connection: the client's bytes go in, and the bytes for the client come out. It serves short calls
 * one at a time, and begins a call only when the client has taken the answer before. The stage needs pekko-http's attribute with the
 * client's address.
 */
public final class Http1Connection
        extends GraphStageWithMaterializedValue<FlowShape<SslTlsInbound, SslTlsOutbound>, ServerTerminator> {
    /** A body that takes longer goes to the full server, where it counts as held memory and has a time limit. */
    private static final Duration BODY_PATIENCE = Duration.ofSeconds(1);

    private enum Timer {
        BODY,
        END
    }

    /** Makes pekko-http's server for one connection. */
    @FunctionalInterface
    public interface FullServer {
        Flow<SslTlsInbound, SslTlsOutbound, ServerTerminator> with(
                Function<HttpRequest, CompletionStage<HttpResponse>> handler);
    }

    private final Inlet<SslTlsInbound> in = Inlet.create("Http1Connection.in");
    private final Outlet<SslTlsOutbound> out = Outlet.create("Http1Connection.out");
    private final FlowShape<SslTlsInbound, SslTlsOutbound> shape = FlowShape.of(in, out);
    private final Function<HttpRequest, CompletionStage<HttpResponse>> handler;
    private final FullServer fullServer;
    private final ShortAnswer answers = new ShortAnswer();

    /** @param handler answers a request; must not block, throw or fail */
    public Http1Connection(Function<HttpRequest, CompletionStage<HttpResponse>> handler, FullServer fullServer) {
        this.handler = handler;
        this.fullServer = fullServer;
    }

    @Override
    public FlowShape<SslTlsInbound, SslTlsOutbound> shape() {
        return shape;
    }

    @Override
    public Tuple2<GraphStageLogic, ServerTerminator> createLogicAndMaterializedValue(Attributes attributes) {
        var logic = new Logic(attributes);
        return new Tuple2<>(logic, logic);
    }

    /** A handler for a server that reads a request again. That request has its response, and is not carried out again. */
    static Function<HttpRequest, CompletionStage<HttpResponse>> beginningWith(
            HttpResponse response, Function<HttpRequest, CompletionStage<HttpResponse>> handler) {
        var ready = new ArrayDeque<>(List.of(response));
        return request -> ready.isEmpty() ? handler.apply(request) : CompletableFuture.completedFuture(ready.remove());
    }

    private final class Logic extends TimerGraphStageLogic implements InHandler, OutHandler, ServerTerminator {
        private final Attributes attributes;
        private final Consumer<HttpResponse> onResponse = createAsyncCallback(this::respond)::invoke;
        private final AsyncCallback<FiniteDuration> onTerminate = createAsyncCallback(this::end);
        private final Promise<Http.HttpTerminated> ended = Futures.promise();

        /** The present request as far as it has arrived, until it is answered. */
        private ByteString received = ByteString.emptyByteString();

        private @Nullable SSLSession session;
        private @Nullable ShortCall call;
        private boolean answering;
        private boolean ending;

        /** Null until the full server has the connection. */
        private @Nullable ServerTerminator successor;

        Logic(Attributes attributes) {
            super(shape);
            this.attributes = attributes;
            setHandler(in, this);
            setHandler(out, this);
        }

        @Override
        public void onPush() {
            proceed();
        }

        @Override
        public void onPull() {
            proceed();
        }

        private void proceed() {
            if (answering || !isAvailable(out)) return;
            if (isAvailable(in) && grab(in) instanceof SessionBytes more) {
                session = more.session();
                received = received.concat(more.bytes());
                if (!received.isEmpty()) serve();
            }
            // Also during a call, because only a read notices that the client has left.
            if (!hasBeenPulled(in)) tryPull(in);
        }

        private void serve() {
            var bytes = received.toArrayUnsafe();
            var body = call == null ? null : call.body(bytes);
            if (body == null) {
                call = ShortCall.parse(bytes, client(), session);
                body = call == null ? null : call.body(bytes);
            }
            if (call == null || body == null || bytes.length > body.end()) {
                handOver(handler);
            } else if (bytes.length < body.end()) {
                if (!isTimerActive(Timer.BODY)) scheduleOnce(Timer.BODY, BODY_PATIENCE);
            } else {
                cancelTimer(Timer.BODY);
                answering = true;
                handler.apply(call.request(received.drop(body.start()))).thenAccept(onResponse);
            }
        }

        private InetSocketAddress client() {
            return attributes
                    .getAttribute(HttpAttributes.RemoteAddress.class)
                    .orElseThrow()
                    .address();
        }

        private void respond(HttpResponse response) {
            answering = false;
            var bytes = answers.write((org.apache.pekko.http.scaladsl.model.HttpResponse) response);
            if (bytes != null) {
                received = ByteString.emptyByteString();
                push(out, new SendBytes(bytes));
                if (ending) completeStage();
                return;
            }
            handOver(beginningWith(ending ? response.addHeader(Connection.create("close")) : response, handler));
        }

        @SuppressWarnings("NullAway") // without TLS there is no session
        private void handOver(Function<HttpRequest, CompletionStage<HttpResponse>> nextHandler) {
            cancelTimer(Timer.BODY);
            var relay = new Relay(this, shape, new SessionBytes(session, received));
            received = ByteString.emptyByteString();
            // With a dispatcher of its own, the server would run in another actor.
            var inherited =
                    new Attributes(attributes.attributeList().filterNot(ActorAttributes.Dispatcher.class::isInstance));
            successor = fullServer
                    .with(nextHandler)
                    .addAttributes(inherited)
                    .join(relay.client())
                    .run(subFusingMaterializer());
        }

        @Override
        public void onTimer(Object timer) {
            if (timer == Timer.BODY) handOver(handler);
            else if (isAvailable(out)) completeStage();
            else failStage(new IOException("the client does not read"));
        }

        /** Any thread. Lets an open call finish within the grace period, and then ends the connection. */
        @Override
        public Future<Http.HttpTerminated> terminate(FiniteDuration grace, ExecutionContext unused) {
            onTerminate.invoke(grace);
            return ended.future();
        }

        private void end(FiniteDuration grace) {
            ending = true;
            scheduleOnce(Timer.END, grace);
            if (successor != null) successor.terminate(grace, materializer().executionContext());
            else if (received.isEmpty() && isAvailable(out)) completeStage();
        }

        @Override
        public void postStop() {
            ended.success(Http.HttpConnectionTerminated$.MODULE$);
        }
    }
}
