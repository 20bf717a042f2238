package io.actd.requests.lock;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.election.LeaderResponse;
import io.actd.requests.Call;
import io.actd.requests.Limit;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.StreamOperation;
import io.actd.requests.kv.WatchKeys;
import io.actd.statemachine.operation.Operation;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/** Streams the proclamations of each successive leader (spec EL-6). */
public record Observe(LeaderRequest request) implements StreamOperation, Operation.Delegating {

    @Override
    public Operation delegate() {
        return new ElectionLeader(request, false);
    }

    @Override
    public boolean isEndless() {
        return true;
    }

    @Override
    public Source<ResponseBody, NotUsed> open(Call call) {
        var observer =
                new Observer(request.getName(), call, call.reserve(MemoryBudgets.Budget.LONG_LIVED, Limit.OPEN_CALLS));
        call.releaseWhenSent(observer.memory::close);
        observer.reserve(0);
        return Source.repeat(delegate())
                .flatMapConcat(leader -> Source.completionStageSource(call.withoutToken()
                        .execute(leader, LeaderResponse.class)
                        .handle(observer::follow)))
                .map(ResponseBody::of);
    }

    private record Observer(ByteString name, Call call, MemoryBudgets.Reservation memory) {
        /**
         * Reserves memory for the stream, the nested stream that follows a leader, the name, and that leader's
         * key-value.
         */
        void reserve(long leaderBytes) {
            EtcdError.TOO_MANY_REQUESTS.throwIf(
                    !memory.tryGrowTo(2 * StreamOperation.STREAM_BYTES + 3L * name.size() + leaderBytes));
        }

        /**
         * Returns the proclamations of one leader, until its key is deleted. If there is no leader, those of the next
         * one.
         */
        Source<LeaderResponse, NotUsed> follow(LeaderResponse first, @Nullable Throwable failure) {
            if (failure != null) throw RpcException.of(failure).asLockError();
            long from = first.getHeader().getRevision() + 1;
            if (!first.hasKv()) {
                var puts = watch(WaitQueues.keyRange(name), from).addFilters(WatchCreateRequest.FilterType.NODELETE);
                return changes(puts).take(1).flatMapConcat(put -> {
                    var header =
                            put.getHeader().toBuilder().setRevision(put.getKv().getModRevision());
                    return follow(put.toBuilder().setHeader(header).build(), null);
                });
            }
            reserve(first.getSerializedSize());
            var changes = changes(watch(KeyRange.of(first.getKv().getKey(), ByteString.EMPTY), from));
            return Source.single(first)
                    .concatLazy(changes.takeWhile(change -> change.getKv().getVersion() > 0));
        }

        private static WatchCreateRequest.Builder watch(KeyRange range, long from) {
            return WatchCreateRequest.newBuilder()
                    .setKey(range.key())
                    .setRangeEnd(range.end())
                    .setStartRevision(from);
        }

        /**
         * Returns the changes that a watch sees. Completes if its revision is compacted, and fails if the watch is
         * rejected.
         */
        private Source<LeaderResponse, NotUsed> changes(WatchCreateRequest.Builder create) {
            return WatchKeys.of(create.setFragment(true))
                    .open(call.withoutToken())
                    .map(this::read)
                    .takeWhile(response -> !response.getCanceled())
                    .mapConcat(
                            response -> Lists.transform(response.getEventsList(), event -> LeaderResponse.newBuilder()
                                    .setHeader(response.getHeader())
                                    .setKv(event.getKv())
                                    .build()));
        }

        /**
         * Reads a whole watch response into memory, and throws if the watch was rejected. A fragment is no larger than
         * a request.
         */
        private WatchResponse read(ResponseBody body) {
            if (body instanceof ResponseBody.Streamed) reserve(body.sizeBytes());
            var response = (WatchResponse) body.readAll();
            if (WaitQueues.isRejected(response)) throw WaitQueues.failure(response);
            return response;
        }
    }
}
