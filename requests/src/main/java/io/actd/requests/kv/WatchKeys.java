package io.actd.requests.kv;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.Feature;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.requests.Call;
import io.actd.requests.ResponseBody;
import io.actd.requests.StreamHandler;
import io.actd.requests.StreamOperation;
import io.actd.requests.StreamStage;
import io.actd.requests.StreamTransport;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * One request of a watch stream (spec watch.md). By itself, it opens a stream with that one request. The stream actor
 * cancels an invalid watch.
 */
public record WatchKeys(WatchRequest request) implements StreamOperation, Operation.Simple {
    /** Returns the request that creates this watch. */
    public static WatchKeys of(WatchCreateRequest.Builder create) {
        return new WatchKeys(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    /** Serves a stream of requests. A request that is denied cancels its watch, and leaves the stream open. */
    public static StreamHandler<WatchRequest> serve(Call call, StreamTransport<WatchRequest> transport) {
        return new WatchBridge(call, transport, true);
    }

    @Override
    public Policy policy() {
        var kind = request.hasCreateRequest() ? Kind.WATCH : Kind.CONTROL;
        return Policy.read(Priority.NORMAL, kind, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.VOTERS);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        var create = request.getCreateRequest();
        caller.requireRead(KeyRange.of(create.getKey(), create.getRangeEnd()));
    }

    @Override
    public boolean isEndless() {
        return true;
    }

    @Override
    public Source<ResponseBody, NotUsed> open(Call call) {
        return Source.single(request)
                .via(StreamStage.<WatchRequest>flow(transport -> new WatchBridge(call, transport, false).start()));
    }
}
