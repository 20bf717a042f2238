package io.actd.multijvm.differential;

import com.google.protobuf.Message;
import io.actd.protocol.api.WatchCreateRequest;
import io.grpc.MethodDescriptor;

/** A step that both servers take. */
sealed interface Step {

    /** A unary call. */
    record Call<Q extends Message, R extends Message>(MethodDescriptor<Q, R> method, Q request) implements Step {
        @Override
        public String toString() {
            return method.getBareMethodName() + " {" + Differences.oneLine(request) + "}";
        }
    }

    /** Opens a watch on one of the streams and reads the created response. */
    record OpenWatch(int stream, WatchCreateRequest request) implements Step {
        @Override
        public String toString() {
            return "Watch on stream " + stream + " {" + Differences.oneLine(request) + "}";
        }
    }

    /** Cancels an open watch and reads the response. */
    record CancelWatch(WatcherId watcher) implements Step {}

    /** Renews a lease once. */
    record KeepAlive(long lease) implements Step {}

    /** Grants a lease with an id chosen by the server, and revokes it. Only the TTL is compared. */
    record GrantAndRevoke(long ttl) implements Step {}

    /** Waits until both have delivered the same events. */
    record AwaitWatches() implements Step {}

    /** A watcher, named by its stream and the id that both servers gave it. */
    record WatcherId(int stream, long id) {}
}
