package io.actd.grpc.service;

import static io.actd.grpc.call.Permission.CHECKED_LATER;

import com.google.protobuf.Message;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.RpcException;
import io.actd.grpc.call.StreamCall;
import io.actd.grpc.call.UnaryCall;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiConfig.ApiFeature;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.stream.RangeStreams;
import io.actd.persistence.state.PutRewriter;
import io.actd.persistence.state.RequestChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.KV;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** {@code etcdserverpb.KV}. Checks in the order of spec O-1. */
public final class KvService implements KV {
    private final ReadApi member;
    private final Proposer proposer;
    private final AccessControl access;
    private final ApiMetrics metrics;
    private final int maxTxnOps;
    private final boolean learnerReads;
    private final Executor encoding;
    private final RangeStreams rangeStreams;

    /**
     * @param encoding reads and encodes the key-values of write responses, to keep that work off the applier
     */
    public KvService(
            ReadApi member,
            Proposer proposer,
            AccessControl access,
            ApiConfig config,
            ApiMetrics metrics,
            Executor encoding) {
        this.metrics = metrics;
        this.member = member;
        this.proposer = proposer;
        this.access = access;
        this.maxTxnOps = config.requests().maxTxnOps();
        this.learnerReads = config.features().contains(ApiFeature.LEARNER_READS);
        this.encoding = encoding;
        this.rangeStreams = new RangeStreams(member, access, config.requests().maxRequestBytes());
    }

    @Override
    @Requires(value = CHECKED_LATER, voter = false)
    public CompletionStage<RangeResponse> range(RangeRequest request) {
        if (!request.getSerializable() && !learnerReads && member.isLearner())
            throw new RpcException(EtcdError.NOT_SUPPORTED_FOR_LEARNER); // spec M-14
        RpcException.throwIfError(RequestChecks.check(request));
        var call = UnaryCall.current();
        var read = new KvRead(member, access, new KvRead.Range(request), call, metrics);
        if (request.getSerializable() && !access.isTokenAhead(call.caller())) read.run(); // spec RG-2
        else member.linearizableRead(read); // spec RG-1
        return call.response();
    }

    @Override
    @Requires(CHECKED_LATER)
    public Source<RangeStreamResponse, NotUsed> rangeStream(RangeRequest request) {
        return rangeStreams.open(request, StreamCall.current().caller());
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<PutResponse> put(PutRequest request) {
        var call = UnaryCall.current();
        var command = proposer.withPutOptions(proposer.command(call.caller()).setPut(request), call.caller());
        if (proposer.rejectIfNoSpace(command, call)) return call.response();
        RpcException.throwIfError(RequestChecks.check(request));
        return propose(command, call);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
        RpcException.throwIfError(RequestChecks.check(request));
        var call = UnaryCall.current();
        return propose(proposer.command(call.caller()).setDeleteRange(request).build(), call);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<TxnResponse> txn(TxnRequest request) {
        var call = UnaryCall.current();
        if (RequestChecks.isReadOnly(request)) return readOnlyTxn(request, call);
        var command = proposer.withPutOptions(proposer.command(call.caller()).setTxn(request), call.caller());
        if (proposer.rejectIfNoSpace(command, call)) return call.response();
        // Sequential puts with the same prefix are not duplicates.
        var plain = PutRewriter.rewrite(command, member.state().store().revision() + 1);
        RpcException.throwIfError(RequestChecks.check(plain.getTxn(), maxTxnOps));
        return propose(command, call);
    }

    /** Spec TX-17, TX-18. */
    private CompletionStage<TxnResponse> readOnlyTxn(TxnRequest request, UnaryCall call) {
        RpcException.throwIfError(RequestChecks.check(request, maxTxnOps));
        var read = new KvRead(member, access, new KvRead.Txn(request), call, metrics);
        if (RequestChecks.isSerializable(request)) read.run();
        else member.linearizableRead(read);
        return call.response();
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<CompactionResponse> compact(CompactionRequest request) {
        var call = UnaryCall.current();
        var command = proposer.command(call.caller()).setCompaction(request).build();
        if (request.getPhysical()) proposer.propose(command, call, outcome -> completeAfterCompaction(outcome, call));
        else proposer.propose(command, call);
        return call.response();
    }

    /** Spec C-3: a physical compaction that fails with COMPACTED also waits, for the compactions queued before it. */
    private void completeAfterCompaction(Outcome outcome, UnaryCall call) {
        boolean waits =
                switch (outcome) {
                    case Outcome.Success ok -> true;
                    case Outcome.Failure rejected -> rejected.error() == EtcdError.COMPACTED;
                };
        if (waits) member.afterCompaction(() -> call.complete(outcome));
        else call.complete(outcome);
    }

    private <R extends Message> CompletionStage<R> propose(InternalRaftRequest command, UnaryCall call) {
        proposer.checkNotCongested();
        var callback = call.writeCallback(member, encoding);
        if (!command.hasPutOptions()) proposer.propose(command, call, callback);
        else proposer.whenAllowed(Feature.EXTENSIONS, call, () -> proposer.propose(command, call, callback));
        return call.response();
    }
}
