package io.actd.grpc.stream;

import static io.actd.grpc.call.Permission.CHECKED_LATER;

import io.actd.actors.watch.DeferredWatchResponse;
import io.actd.actors.watch.WatchApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.StreamCall;
import io.actd.grpc.limit.CallBudget;
import io.actd.protocol.api.Watch;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.util.concurrent.Executor;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** {@code etcdserverpb.Watch}: opens watch streams within the memory limit for watches. Thread-safe. */
public final class WatchService implements Watch {
    private final WatchBridge.Dependencies dependencies;
    private final WatchEncoder encoder;

    /** @param reads runs the reads of large responses */
    public WatchService(WatchApi watches, AccessControl access, CallBudget budget, Executor reads) {
        this.dependencies = new WatchBridge.Dependencies(watches, access, budget);
        this.encoder = new WatchEncoder(reads);
    }

    @Override
    @Requires(CHECKED_LATER)
    public Source<WatchResponse, NotUsed> watch(Source<WatchRequest, NotUsed> requests) {
        var call = StreamCall.current();
        return requests.via(
                new WatchBridge(dependencies, call.caller(), stored -> call.attach(stored.head(), encoder.of(stored))));
    }

    /**
     * One watch on behalf of another RPC. Each response is in memory as a whole, so the watch must be on a single key or have the
     * filter NODELETE: the puts of one revision are no larger than a request.
     */
    public Source<WatchResponse, NotUsed> watch(WatchRequest create, Caller caller) {
        return Source.single(create).via(new WatchBridge(dependencies, caller, DeferredWatchResponse::readAll));
    }
}
