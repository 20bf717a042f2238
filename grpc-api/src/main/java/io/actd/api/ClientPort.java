package io.actd.api;

import io.actd.api.http1.DirectCalls;
import io.actd.api.http1.Http1Connection;
import io.actd.api.http2.Http2Settings;
import io.actd.api.http2.SocketTransport;
import io.actd.api.http2.TlsTransport;
import io.actd.api.limit.ClientLimits;
import io.actd.api.limit.WaitingCalls;
import io.actd.api.metrics.Limit;
import io.actd.socket.Connection;
import io.actd.socket.SocketStage;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.impl.engine.http2.Http2;
import org.apache.pekko.http.impl.engine.server.GracefulTerminatorStage;
import org.apache.pekko.http.impl.engine.server.HttpAttributes$;
import org.apache.pekko.http.impl.engine.server.MasterServerTerminator;
import org.apache.pekko.http.impl.engine.server.ServerTerminator;
import org.apache.pekko.http.javadsl.ConnectionContext;
import org.apache.pekko.http.scaladsl.Http;
import org.apache.pekko.http.scaladsl.Http$;
import org.apache.pekko.http.scaladsl.HttpsConnectionContext;
import org.apache.pekko.http.scaladsl.model.HttpRequest;
import org.apache.pekko.http.scaladsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.settings.ServerSettings;
import org.apache.pekko.stream.TLSProtocol.SendBytes;
import org.apache.pekko.stream.TLSProtocol.SessionBytes;
import org.apache.pekko.stream.TLSProtocol.SslTlsInbound;
import org.apache.pekko.stream.TLSProtocol.SslTlsOutbound;
import org.apache.pekko.stream.javadsl.BidiFlow;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.util.ByteString;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;
import scala.jdk.javaapi.FutureConverters;

/**
 * Serves the connections of one port: HTTP/1 by {@link DirectCalls} and {@link Http1Connection}, HTTP/2 by {@link SocketTransport}
 * and {@link TlsTransport}. With TLS the handshake chooses between them; without, the client's first bytes do.
 */
final class ClientPort {
    /** Stands in the place of TLS. pekko-http's own stage for that makes the JDK read all its trusted certificates. */
    @SuppressWarnings("NullAway") // there is no session
    private static final BidiFlow<SslTlsOutbound, ByteString, ByteString, SslTlsInbound, NotUsed> NO_TLS =
            BidiFlow.fromFunctions(sent -> ((SendBytes) sent).bytes(), bytes -> new SessionBytes(null, bytes));

    private final ActorSystem system;
    private final ServerSettings settings;
    private final ClientLimits limits;
    private final WaitingCalls waiting;
    private final MasterServerTerminator connections;

    /** Takes a connection with its first bytes. */
    private final BiConsumer<Connection, ByteString> server;

    ClientPort(
            ActorSystem system,
            ServerSettings settings,
            Http2Settings http2,
            ConnectionContext context,
            WaitingCalls waiting) {
        this.system = system;
        this.settings = settings;
        this.limits = http2.limits();
        this.waiting = waiting;
        this.connections = new MasterServerTerminator(system.log());
        var fullServer = fullServer(context.isSecure());
        var first = Flow.fromGraph(new Http1Connection(http2.handler(), fullServer));
        if (context instanceof HttpsConnectionContext secure) {
            var second = Flow.fromGraph(new TlsTransport(http2));
            this.server = (connection, begun) -> run(
                    connection,
                    begun,
                    Http2.get(system)
                            .httpsWithAlpn(secure, first.asScala(), second.asScala())
                            .asJava());
        } else {
            var plainFirst = withoutTls(first);
            this.server = (connection, begun) -> {
                if (SocketTransport.beginsWith(begun))
                    register(connection, SocketTransport.serve(connection, begun, http2));
                else if (DirectCalls.mayServe(begun)) runDirectly(connection, begun, http2, fullServer);
                else run(connection, begun, plainFirst);
            };
        }
    }

    private static Flow<ByteString, ByteString, Future<ServerTerminator>> withoutTls(
            Flow<SslTlsInbound, SslTlsOutbound, ServerTerminator> server) {
        return server.join(NO_TLS).mapMaterializedValue(Future::successful);
    }

    /** It never upgrades to HTTP/2: without TLS, HTTP/2 serves only gRPC (spec wire.md §9). */
    private Http1Connection.FullServer fullServer(boolean secure) {
        var layer = BidiFlow.fromGraph(GracefulTerminatorStage.apply(system, settings)
                .atop(Http.apply(system).serverLayer(settings, Option.empty(), system.log(), secure)));
        return handler -> Flow.of(HttpRequest.class)
                .mapAsync(1, request -> handler.apply(request).thenApply(HttpResponse.class::cast))
                .joinMat(layer, Keep.right());
    }

    /** A connection gets its stream with its first bytes. Until then it costs little. */
    void serve(Connection connection) {
        var client = connection.client();
        if (!limits.enters(client)) {
            connection.close();
            return;
        }
        connection.clientLeft().thenRunAsync(waiting.begin(client), system.dispatcher());
        connection.closed().whenComplete((done, failure) -> {
            if (failure instanceof TimeoutException) limits.met(Limit.IDLE, client);
            limits.left(client);
        });
        if (settings.timeouts().idleTimeout() instanceof FiniteDuration idle)
            connection.resetWhenIdle(DurationConverters.toJava(idle), system);
        connection.read(first -> connection.execute(system, () -> {
            if (first.isEmpty()) connection.close();
            else server.accept(connection, first);
        }));
    }

    private void runDirectly(
            Connection connection, ByteString first, Http2Settings http2, Http1Connection.FullServer fullServer) {
        DirectCalls.Successor stream = (unanswered, handler) ->
                run(connection, unanswered, withoutTls(Flow.fromGraph(new Http1Connection(handler, fullServer))));
        var calls = new DirectCalls(connection, system, http2.handler(), stream);
        register(connection, calls);
        calls.serve(first);
    }

    private void run(
            Connection connection, ByteString first, Flow<ByteString, ByteString, Future<ServerTerminator>> protocol) {
        protocol.join(Flow.fromGraph(new SocketStage(connection, first)))
                .addAttributes(HttpAttributes$.MODULE$
                        .remoteAddress(connection.client())
                        .and(Http$.MODULE$.cancellationStrategyAttributeForDelay(settings.streamCancellationDelay())))
                .run(system)
                .foreach(terminator -> register(connection, terminator), system.dispatcher());
    }

    private CompletionStage<Done> register(Connection connection, ServerTerminator terminator) {
        connections.registerConnection(terminator, system.dispatcher());
        return connection.closed().whenComplete((done, failure) -> connections.removeConnection(terminator));
    }

    /** Lets running calls finish within the grace period, and then ends all connections. */
    CompletionStage<Done> terminate(Duration grace) {
        return FutureConverters.asJava(connections.terminate(DurationConverters.toScala(grace), system.dispatcher()))
                .thenApply(terminated -> Done.getInstance());
    }
}
