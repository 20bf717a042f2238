package io.actd.extensions.backup;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.requests.Call;
import io.actd.requests.Procedure;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Returns a page of the entries that this member has applied, for a continuous backup. If the request tells the age of
 * the backup, the request is also published as an event, so that other extensions can report that age.
 */
public record ReadLog(ReadLogRequest request, Supplier<LogPages> log, Consumer<Message> publisher)
        implements Procedure, Operation.ForUser {
    @Override
    public Policy policy() {
        return Policy.read(Priority.BULK, Kind.BACKUP, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireAnyOf(Right.BACKUP);
    }

    @Override
    public Cost cost(State state) {
        return Cost.PAGE;
    }

    @Override
    public CompletionStage<ReadLogResponse> execute(Call call) {
        if (request.hasBackupAgeMillis()) publisher.accept(request);
        var member = call.member();
        long revision = member.state().appliedRevision(); // before the index, which then includes it
        long applied = member.state().appliedIndex();
        Supplier<ReadLogResponse> read = () -> log.get()
                .read(request.getAfterIndex(), applied, revision)
                .setHeader(member.header(member.state().appliedRevision()))
                .build();
        if (applied <= member.status().persistedIndex()) return CompletableFuture.completedFuture(read.get());
        // The last applied entries are not in the WAL yet. They are after a flush, which waits for the WAL.
        var flushed = member.afterFlush();
        return flushed.thenApplyAsync(
                done -> {
                    EtcdError.STORE_CORRUPT.throwIf(member.state().isCorrupt());
                    return read.get();
                },
                call.executor(Work.PAGE));
    }
}
