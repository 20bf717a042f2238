package io.actd.grpc.concurrency;

import static io.actd.grpc.call.Permission.CHECKED_LATER;

import com.google.protobuf.ByteString;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.StreamCall;
import io.actd.grpc.call.UnaryCall;
import io.actd.grpc.limit.CallBudget;
import io.actd.grpc.stream.WatchService;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.election.CampaignRequest;
import io.actd.protocol.election.CampaignResponse;
import io.actd.protocol.election.Election;
import io.actd.protocol.election.LeaderKey;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.election.LeaderResponse;
import io.actd.protocol.election.ProclaimRequest;
import io.actd.protocol.election.ProclaimResponse;
import io.actd.protocol.election.ResignRequest;
import io.actd.protocol.election.ResignResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/** {@code v3electionpb.Election} (spec locks.md). */
public final class ElectionService implements Election {
    static final String NOT_LEADER = "election: not leader";

    private static final String NO_LEADER_KEY = "\"leader\" field must be provided";

    private final WaitQueues queues;
    private final WatchService watches;

    /**
     * @param watches serves the watches behind Observe
     */
    public ElectionService(WaitQueues queues, WatchService watches) {
        this.queues = queues;
        this.watches = watches;
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<CampaignResponse> campaign(CampaignRequest request) {
        var call = UnaryCall.current();
        var waiter = LockWaiter.await(queues, request.getName(), request.getLease(), request.getValue(), call);
        return waiter.thenApply(acquired -> {
            var entry = acquired.entry();
            var leader = LeaderKey.newBuilder()
                    .setName(request.getName())
                    .setKey(entry.key())
                    .setRev(entry.createRevision())
                    .setLease(entry.lease());
            return CampaignResponse.newBuilder()
                    .setHeader(entry.header())
                    .setLeader(leader)
                    .build();
        });
    }

    /** Spec EL-4. */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<ProclaimResponse> proclaim(ProclaimRequest request) {
        var call = UnaryCall.current();
        if (!request.hasLeader()) throw WaitQueues.failure(NO_LEADER_KEY);
        var leader = request.getLeader();
        return queues.ensureLease(leader.getLease(), call.caller())
                .thenCompose(lease -> queues.txn(
                        WaitQueues.ifCreatedAt(leader.getRev(), leader.getKey())
                                .addSuccess(WaitQueues.put(leader.getKey(), request.getValue(), lease)),
                        call.caller()))
                .thenApply(response -> {
                    if (!response.getSucceeded()) throw WaitQueues.failure(NOT_LEADER);
                    return ProclaimResponse.newBuilder()
                            .setHeader(response.getHeader())
                            .build();
                });
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<LeaderResponse> leader(LeaderRequest request) {
        var call = UnaryCall.current();
        return queues.first(request.getName(), call.caller()).thenApply(first -> {
            if (first.getKvsCount() == 0) throw WaitQueues.failure("election: no leader");
            return response(first.getHeader(), first.getKvs(0));
        });
    }

    private static LeaderResponse response(ResponseHeader header, KeyValue kv) {
        return LeaderResponse.newBuilder().setHeader(header).setKv(kv).build();
    }

    /** Spec EL-7. */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<ResignResponse> resign(ResignRequest request) {
        var call = UnaryCall.current();
        if (!request.hasLeader()) throw WaitQueues.failure(NO_LEADER_KEY);
        var leader = request.getLeader();
        var txn =
                WaitQueues.ifCreatedAt(leader.getRev(), leader.getKey()).addSuccess(WaitQueues.delete(leader.getKey()));
        return queues.txn(txn, call.caller()).thenApply(response -> ResignResponse.newBuilder()
                .setHeader(response.getHeader())
                .build());
    }

    /** Streams the proclamations of each successive leader (spec EL-6). */
    @Override
    @Requires(CHECKED_LATER)
    public Source<LeaderResponse, NotUsed> observe(LeaderRequest request) {
        var caller = StreamCall.current().caller();
        var observer = new Observer(request.getName(), caller, queues.budget().open(caller));
        observer.reserve(0);
        return Source.repeat(observer.name())
                .flatMapConcat(name -> Source.completionStageSource(
                        queues.first(name, caller).thenApply(first -> followLeader(observer, first))))
                .watchTermination((none, terminated) -> {
                    terminated.whenComplete((done, failure) -> observer.memory().close());
                    return none;
                });
    }

    /** One Observe stream. */
    private record Observer(ByteString name, Caller caller, CallBudget.Reservation memory) {
        /**
         * Reserves memory for the stream, the nested stream that follows a leader, the name, and that leader's
         * key-value.
         */
        void reserve(long leaderBytes) {
            if (!memory.growTo(2 * CallBudget.STREAM_BYTES + 3L * name.size() + leaderBytes))
                throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    /** The proclamations of one leader, until its key is deleted. */
    private Source<LeaderResponse, NotUsed> followLeader(Observer observer, RangeResponse first) {
        long from = first.getHeader().getRevision() + 1;
        if (first.getKvsCount() > 0) return followLeader(observer, response(first.getHeader(), first.getKvs(0)), from);
        var puts = watch(WaitQueues.keyRange(observer.name()), from).addFilters(WatchCreateRequest.FilterType.NODELETE);
        return events(puts, observer.caller()).take(1).flatMapConcat(event -> {
            var kv = event.second().getKv();
            var header = event.first().toBuilder().setRevision(kv.getModRevision());
            return followLeader(observer, response(header.build(), kv), kv.getModRevision() + 1);
        });
    }

    private Source<LeaderResponse, NotUsed> followLeader(Observer observer, LeaderResponse first, long from) {
        observer.reserve(first.getSerializedSize());
        var key = KeyRange.of(first.getKv().getKey(), ByteString.EMPTY);
        return Source.single(first)
                .concatLazy(events(watch(key, from), observer.caller())
                        .takeWhile(event -> event.second().getType() == Event.EventType.PUT)
                        .map(event -> response(event.first(), event.second().getKv())));
    }

    private static WatchCreateRequest.Builder watch(KeyRange range, long from) {
        return WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setStartRevision(from);
    }

    /** The events of a watch. Completes if its revision is compacted, and fails if the watch is rejected. */
    private Source<Pair<ResponseHeader, Event>, NotUsed> events(WatchCreateRequest.Builder create, Caller caller) {
        return watches.watch(WatchRequest.newBuilder().setCreateRequest(create).build(), caller)
                .takeWhile(response -> {
                    if (WaitQueues.isRejected(response)) throw WaitQueues.failure(response.getCancelReason());
                    return !response.getCanceled();
                })
                .mapConcat(ElectionService::events);
    }

    private static Iterable<Pair<ResponseHeader, Event>> events(WatchResponse response) {
        return response.getEventsList().stream()
                .map(event -> Pair.create(response.getHeader(), event))
                .toList();
    }
}
