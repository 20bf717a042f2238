package io.actd.api.http1;

import io.actd.socket.Connection;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.http.impl.engine.server.ServerTerminator;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.Http;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.FutureConverters;

/**
 * Serves a connection without TLS and without a stream, as long as each read brings exactly one short call of the KV service. These
 * calls end by themselves, so nothing is read until the answer is written. Any other bytes or answer give the connection to an
 * {@link Http1Connection} for good. Thread-safe.
 */
public final class DirectCalls implements ServerTerminator {
    private static final ByteString KV = ByteString.fromString("POST /v3/kv/");
    private static final ShortAnswer ANSWERS = new ShortAnswer();

    /** Serves the connection from then on. */
    @FunctionalInterface
    public interface Successor {
        /** @param unanswered the bytes that were read from the connection and have no answer yet */
        void serve(ByteString unanswered, Function<HttpRequest, CompletionStage<HttpResponse>> handler);
    }

    private enum State {
        READING,
        ANSWERING,
        HANDED_OVER
    }

    private final Connection connection;
    private final ActorSystem system;
    private final Function<HttpRequest, CompletionStage<HttpResponse>> handler;
    private final Successor successor;

    // All below guarded by this.
    private State state = State.READING;
    private boolean ending;
    private @Nullable ShortCall call;
    private ByteString unsent = ByteString.emptyByteString();

    /** @param handler answers a request; must not block, throw or fail */
    public DirectCalls(
            Connection connection,
            ActorSystem system,
            Function<HttpRequest, CompletionStage<HttpResponse>> handler,
            Successor successor) {
        this.connection = connection;
        this.system = system;
        this.handler = handler;
        this.successor = successor;
    }

    /** Whether these bytes may be a call that this class serves. */
    public static boolean mayServe(ByteString bytes) {
        return bytes.take(KV.length()).asByteBuffer().equals(KV.asByteBuffer());
    }

    /** Answers these bytes of the connection, and reads on. No bytes mean that the client has closed its side. */
    public synchronized void serve(ByteString received) {
        if (received.isEmpty() || ending) {
            connection.close();
            return;
        }
        state = State.ANSWERING;
        var bytes = received.toArrayUnsafe();
        var body = call == null ? null : call.body(bytes);
        if (body == null && mayServe(received)) {
            call = ShortCall.parse(bytes, connection.client(), null);
            body = call == null ? null : call.body(bytes);
        }
        if (call == null || body == null || body.end() != bytes.length) {
            handOver(received, handler);
        } else {
            handler.apply(call.request(received.drop(body.start())))
                    .thenAccept(response -> connection.execute(system, () -> respond(received, response)));
        }
    }

    private synchronized void respond(ByteString request, HttpResponse response) {
        var bytes = ANSWERS.write((org.apache.pekko.http.scaladsl.model.HttpResponse) response);
        if (bytes == null) {
            handOver(request, Http1Connection.beginningWith(response, handler));
        } else {
            unsent = bytes;
            write();
        }
    }

    private synchronized void write() {
        unsent = connection.write(unsent, this::write);
        if (!unsent.isEmpty()) return;
        state = State.READING;
        if (ending) connection.close();
        else connection.read(bytes -> connection.execute(system, () -> serve(bytes)));
    }

    private void handOver(ByteString unanswered, Function<HttpRequest, CompletionStage<HttpResponse>> nextHandler) {
        state = State.HANDED_OVER;
        call = null;
        successor.serve(unanswered, nextHandler);
    }

    /** Lets an open call finish within the grace period, and then ends the connection. A successor ends it by itself. */
    @Override
    public synchronized Future<Http.HttpTerminated> terminate(FiniteDuration grace, ExecutionContext context) {
        ending = true;
        if (state == State.READING) connection.close();
        if (state == State.ANSWERING) {
            Runnable cut = () -> connection.reset(new IOException("the server stops"));
            system.scheduler().scheduleOnce(grace, cut, context);
        }
        return FutureConverters.asScala(
                connection.closed().handle((done, failure) -> Http.HttpConnectionTerminated$.MODULE$));
    }
}
