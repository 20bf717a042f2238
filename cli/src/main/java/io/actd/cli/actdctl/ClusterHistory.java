package io.actd.cli.actdctl;

import io.actd.cli.actdctl.ClientCommand.Range;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.PointInTime;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.RevisionAtRequest;
import io.grpc.MethodDescriptor;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The history that the cluster keeps until a compaction. */
record ClusterHistory(ClientCommand command) implements History {
    @Override
    public Keys keys(@Nullable PointInTime at, List<Range> ranges) {
        long revision = at == null ? header(ranges.getFirst()).getRevision() : revision(at, false);
        return new Keys(revision, new KeyPages(request -> call(KVGrpc.getRangeMethod(), request), ranges, revision));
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
        if (from != null) period.setAfterRevision(revision(from, false));
        if (to != null) period.setToRevision(revision(to, false));
        return History.readPages(page -> call(ExtensionGrpc.getChangesMethod(), page), period, action)
                .getCompactRevision();
    }

    /** Returns the revision that the cluster had at a point. */
    long revision(PointInTime at, boolean serializable) {
        return switch (at) {
            case PointInTime.Revision known -> {
                if (known.revision() < 1) throw CommandException.badArguments("the first revision of a store is 1");
                yield known.revision();
            }
            case PointInTime.Time known -> revisionAt(known.time(), serializable);
        };
    }

    private long revisionAt(Instant time, boolean serializable) {
        var request = RevisionAtRequest.newBuilder()
                .setUnixMillis(time.toEpochMilli())
                .setSerializable(serializable);
        try {
            var response = call(ExtensionGrpc.getRevisionAtMethod(), request.build());
            if (response.getPrecisionMillis() > 0) {
                ClientCommand.printError("Warning: using revision " + response.getRevision()
                        + ", which may lack the writes of the last " + response.getPrecisionMillis() + " ms before "
                        + PointInTime.exactText(time.toEpochMilli()));
            }
            return response.getRevision();
        } catch (RpcException e) {
            if (e.code() != RpcException.UNIMPLEMENTED) throw e;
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

    /** If a call has failed because the cluster lacks that history, returns an error that says how to read a backup. */
    static RuntimeException withAdvice(RpcException failure) {
        boolean gone = Stream.of(EtcdError.COMPACTED, EtcdError.TIME_COMPACTED, EtcdError.TIME_UNKNOWN)
                .anyMatch(error -> failure.text().startsWith(error.text()));
        return gone ? CommandException.error(failure.text() + "\n" + BackupOptions.ADVICE) : failure;
    }

    @Override
    public void close() {}
}
