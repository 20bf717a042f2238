package io.actd.extensions.timetravel.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.ClientCommand.Range;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.RevisionAtRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The history that the cluster keeps until a compaction. */
public record ClusterHistory(ClientCommand command) implements History {
    /** A Range can limit only the number of keys. With the largest values, these are 48 MiB. */
    private static final int KEYS_PER_RANGE = 32;

    @Override
    public Keys keys(@Nullable PointInTime at, List<Range> ranges, List<ByteString> ignored) {
        long revision = at == null ? header(ranges.getFirst()).getRevision() : revision(at, ranges, ignored, false);
        Function<RangeRequest, RangeResponse> pages = request -> {
            try {
                return page(request);
            } catch (RpcException e) {
                if (at != null || !e.is(EtcdError.COMPACTED)) throw withAdvice(e);
                throw CommandException.error(
                        "the cluster was compacted while its current keys were being read: repeat the command");
            }
        };
        return new Keys(revision, new KeyPages(pages, ranges, revision));
    }

    /** Reads the first chunks of a stream, and cancels the rest. */
    private RangeResponse page(RangeRequest request) {
        var page = RangeResponse.newBuilder();
        try (var chunks = command.client().stream(KVGrpc.getRangeStreamMethod())) {
            chunks.send(request, true);
            var timeout = command.flags().timeout();
            for (long bytes = 0; bytes < KeyPages.PAGE_BYTES; ) {
                var chunk = chunks.next(timeout.isZero() ? Long.MAX_VALUE : timeout.toNanos());
                if (chunk == null) return page.build();
                page.mergeFrom(chunk.getRangeResponse());
                bytes += chunk.getSerializedSize();
            }
            return page.setMore(true).build();
        } catch (RpcException e) {
            // Learners and etcd before 3.7 do not serve RangeStream.
            if (e.code() != Code.UNIMPLEMENTED && !e.is(EtcdError.NOT_SUPPORTED_FOR_LEARNER)) {
                throw e;
            }
            return command.call(
                    KVGrpc.getRangeMethod(),
                    request.toBuilder().setLimit(KEYS_PER_RANGE).build());
        }
    }

    /** Returns the header of a linearizable read. It fails unless the user may read the range. */
    ResponseHeader header(Range range) {
        var request = range.get().setCountOnly(true).build();
        return call(KVGrpc.getRangeMethod(), request).getHeader();
    }

    @Override
    public long changes(
            ChangesRequest request, @Nullable PointInTime from, @Nullable PointInTime to, Consumer<Change> action) {
        var period = request.toBuilder();
        if (from != null) period.setAfterRevision(bound(from, RevisionsAtTime::earliest));
        if (to != null) period.setToRevision(bound(to, RevisionsAtTime::latest));
        return History.readPages(page -> call(ExtensionGrpc.getChangesMethod(), page), period, action)
                .getCompactRevision();
    }

    /** Returns one end of a period. If its time is inexact, the period is widened, so that it lacks no change. */
    private long bound(PointInTime at, ToLongFunction<RevisionsAtTime> outer) {
        if (!(at instanceof PointInTime.Time(var time))) return revision(at, List.of(), List.of(), false);
        var candidates = revisionsAt(time, false);
        if (!candidates.isExact()) {
            ClientCommand.printError("The changes of the revisions " + (candidates.earliest() + 1) + " to "
                    + candidates.latest() + " may be outside the period. The cluster has not recorded whether they came"
                    + " before or after " + PointInTime.exactText(time.toEpochMilli()) + ".");
        }
        return outer.applyAsLong(candidates);
    }

    /**
     * Returns a revision at which the keys of some ranges were as they were at a point.
     *
     * @param ignored the prefixes of the keys that do not matter
     * @throws CommandException if the cluster cannot tell the state of these keys at that time
     */
    public long revision(PointInTime at, List<Range> ranges, List<ByteString> ignored, boolean serializable) {
        return switch (at) {
            case PointInTime.Revision known -> {
                if (known.revision() < 1) throw CommandException.badArguments("the first revision of a store is 1");
                yield known.revision();
            }
            case PointInTime.Time known ->
                revisionsAt(known.time(), serializable)
                        .exactFor(
                                ranges,
                                ignored,
                                page -> call(
                                        ExtensionGrpc.getChangesMethod(),
                                        page.toBuilder()
                                                .setSerializable(serializable)
                                                .build()));
        };
    }

    private RevisionsAtTime revisionsAt(Instant time, boolean serializable) {
        var request = RevisionAtRequest.newBuilder()
                .setUnixMillis(time.toEpochMilli())
                .setSerializable(serializable)
                .setAllowInexact(true);
        try {
            return RevisionsAtTime.of(time, call(ExtensionGrpc.getRevisionAtMethod(), request.build()));
        } catch (RpcException e) {
            if (e.code() != Code.UNIMPLEMENTED) throw e;
            throw CommandException.error(
                    "this server is not actd and does not record times: give a revision, or use --backup");
        }
    }

    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        try {
            return command.call(method, request);
        } catch (RpcException e) {
            throw withAdvice(e);
        }
    }

    /**
     * If a call has failed because the cluster lacks that history, returns an error that says how to read a backup. The
     * error for a compacted time says so itself.
     */
    static RuntimeException withAdvice(RpcException failure) {
        boolean gone = Stream.of(EtcdError.COMPACTED, EtcdError.TIME_UNKNOWN)
                .anyMatch(error -> failure.text().startsWith(error.text()));
        return gone ? CommandException.error(failure.text() + "\n" + BackupOptions.ADVICE) : failure;
    }

    @Override
    public void close() {}
}
