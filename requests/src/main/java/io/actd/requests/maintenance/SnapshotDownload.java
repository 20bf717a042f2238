package io.actd.requests.maintenance;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.ProgressReporter;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.SnapshotResponse;
import io.actd.requests.Call;
import io.actd.requests.PullSource;
import io.actd.requests.ResponseBody;
import io.actd.requests.StreamOperation;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.snapshot.BoltSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams the store as an etcd snapshot file (spec MT-13). The snapshot contains everything applied before the call. It
 * does not block writes, Raft or other reads: it reads one flushed state as bulk work.
 */
public record SnapshotDownload(SnapshotRequest request) implements StreamOperation, Operation.ForUser {
    private static final Logger log = LoggerFactory.getLogger(SnapshotDownload.class);

    /** Chunks read per task, to limit thread handoffs. */
    private static final int CHUNKS_PER_TASK = 8;
    /** Covers the chunks, their messages, and the page of records that is being written. */
    private static final long RESERVED_BYTES = 1 << 20;

    @Override
    public Policy policy() {
        return Policy.read(Priority.BULK, Kind.ADMIN, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.ALL);
    }

    @Override
    public void authorize(Permissions caller, State state) {
        caller.requireAnyOf(Right.BACKUP, Right.STANDBY);
    }

    @Override
    public boolean isCurrentOnLeader() {
        return true;
    }

    @Override
    public boolean isEndless() {
        return false;
    }

    @Override
    public Source<ResponseBody, NotUsed> open(Call call) {
        var member = call.member();
        var memory = call.memory(MemoryBudgets.Budget.REPLIES).reserve();
        EtcdError.TOO_MANY_REQUESTS.throwIf(!memory.tryResize(RESERVED_BYTES));
        call.releaseWhenSent(memory::close);
        var flushed = member.afterFlush();
        return PullSource.of(
                        () -> flushed.thenApplyAsync(
                                done -> cursor(member, call.state().clock()), call.executor(Work.SCAN)),
                        call.executor(Work.CHUNK))
                .mapConcat(chunks -> chunks);
    }

    private static PullSource.Cursor<List<ResponseBody>> cursor(MemberApi member, Clock clock) {
        EtcdError.STORE_CORRUPT.throwIf(member.state().isCorrupt());
        var version = Objects.requireNonNullElse(member.state().members().storageVersion(), "");

        var snapshot = BoltSnapshot.of(member.state());
        var readers = member.state().maintenance().readers();
        readers.add(snapshot);
        var progress = new ProgressReporter(
                clock, "sending a snapshot to a client", Unit.BYTES, snapshot.sizeBytes(), log::info);
        // Closing waits for a task that is still reading.
        return new PullSource.Cursor<>(
                () -> {
                    var chunks = next(snapshot, version, progress);
                    if (chunks == null) member.listener().onEvent(new MemberEvent.SnapshotDownloaded());
                    return chunks;
                },
                () -> member.blockingExecutor().execute(() -> readers.close(snapshot)));
    }

    private static @Nullable List<ResponseBody> next(BoltSnapshot snapshot, String version, ProgressReporter progress) {
        var chunks = new ArrayList<ResponseBody>();
        while (chunks.size() < CHUNKS_PER_TASK) {
            var part = snapshot.next();
            if (part == null) break;
            progress.add(part.bytes().length);
            chunks.add(ResponseBody.of(SnapshotResponse.newBuilder()
                    .setRemainingBytes(part.remainingBytes())
                    .setBlob(UnsafeByteOperations.unsafeWrap(part.bytes()))
                    .setVersion(version)
                    .build()));
        }
        return chunks.isEmpty() ? null : chunks;
    }
}
