package io.actd.pekko.grpc;

import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.Lease;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.Watch;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.grpc.Status;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.BoundedSourceQueue;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.apache.pekko.stream.javadsl.Source;

/** Builds requests, and waits for the results of calls. */
final class Calls {
    /** An open call that streams in both directions. */
    record Stream<Q, R>(BoundedSourceQueue<Q> requests, SinkQueueWithCancel<R> responses) implements AutoCloseable {
        static <Q, R> Stream<Q, R> open(Function<Source<Q, NotUsed>, Source<R, NotUsed>> method, ActorSystem system) {
            var requests = Source.<Q>queue(16).preMaterialize(system);
            return new Stream<>(
                    requests.first(), method.apply(requests.second()).runWith(Sink.queue(), system));
        }

        R ask(Q request) {
            requests.offer(request);
            return next();
        }

        R next() {
            return await(responses.pull()).orElseThrow();
        }

        @Override
        public void close() {
            responses.cancel();
        }
    }

    private Calls() {}

    static Stream<WatchRequest, WatchResponse> openWatch(Watch client, ActorSystem system) {
        return Stream.open(client::watch, system);
    }

    static Stream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> openKeepAlive(Lease client, ActorSystem system) {
        return Stream.open(client::leaseKeepAlive, system);
    }

    static <T> T await(CompletionStage<T> call) {
        return call.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
    }

    static Status failure(CompletionStage<?> call) {
        return Status.fromThrowable(assertThrows(CompletionException.class, () -> await(call)));
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    static PutRequest put(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
    }

    static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key)).build();
    }

    static WatchRequest watch(String key) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes(key)))
                .build();
    }

    static LeaseKeepAliveRequest keepAlive(long lease) {
        return LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    }
}
