package io.actd.requests.kv;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.RangeRequest;
import io.actd.requests.Call;
import io.actd.requests.PullSource;
import io.actd.requests.ReplyMemory;
import io.actd.requests.ResponseBody;
import io.actd.requests.StreamOperation;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.RequestLimits;
import io.actd.statemachine.range.RangePages;
import io.actd.statemachine.range.RangeScan;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** Sends a range in pages, which are read from the store as fast as the client consumes them (spec RS-1 to RS-9). */
public record RangeStream(RangeRequest request) implements StreamOperation, Operation.Delegating {

    @Override
    public Policy policy() {
        return Policy.read(
                Priority.BULK, Kind.READ, Feature.ETCD, Consistency.of(request.getSerializable()), ServedBy.VOTERS);
    }

    /** Runs the checks of Range, and then rejects custom sort orders and revision filters (spec RS-2). */
    @Override
    public void validate(RequestLimits limits) {
        delegate().validate(limits);
        var order = request.getSortOrder();
        boolean byKey =
                order == RangeRequest.SortOrder.ASCEND && request.getSortTarget() == RangeRequest.SortTarget.KEY;
        EtcdError.STREAM_SORT_UNSUPPORTED.throwIf(order != RangeRequest.SortOrder.NONE && !byKey);
        EtcdError.STREAM_FILTER_UNSUPPORTED.throwIf(RangeScan.hasFilters(request));
    }

    @Override
    public Operation delegate() {
        return new Range(request);
    }

    @Override
    public boolean isEndless() {
        return false;
    }

    @Override
    public Source<ResponseBody, NotUsed> open(Call call) {
        var member = call.member();

        int maxBytes = call.processor().settings().limits().maxRequestBytes();
        var memory = new ReplyMemory(call);
        Supplier<PullSource.Cursor<RangePages.Page>> open = () -> {
            var pages = new RangePages(member.state()::store, member::header, request, memory.reservation(), maxBytes);
            pages.reserve();
            return new PullSource.Cursor<>(pages::next, () -> call.releaseWhenSent(pages::close));
        };
        var opening = RangePages.needsSorting(request) ? Work.PAGE : Work.CHUNK;
        return PullSource.of(
                        () -> CompletableFuture.supplyAsync(() -> memory.run(opening, open), call.executor(opening))
                                .thenCompose(opened -> opened),
                        call.executor(Work.CHUNK))
                .map(PageBody::new);
    }
}
