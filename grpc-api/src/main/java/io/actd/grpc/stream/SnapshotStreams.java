package io.actd.grpc.stream;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.api.ReadApi;
import io.actd.grpc.call.PullSource;
import io.actd.grpc.call.RpcException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.snapshot.BoltSnapshot;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.SnapshotResponse;
import java.lang.ref.Cleaner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Streams the store as an etcd snapshot file (spec MT-13). The snapshot contains everything applied before the call. It
 * does not block writes, Raft or other reads: it reads one flushed state on the blocking executor.
 */
public final class SnapshotStreams {
    /** Chunks read per task, to limit thread handoffs. */
    private static final int CHUNKS_PER_TASK = 8;

    /** Covers the chunks, their messages, and the page of records that is being written. */
    private static final long RESERVED_BYTES = 1 << 20;

    /**
     * How long a client may read nothing before the call fails, because the store must retain old records meanwhile.
     */
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);

    /** Closes the snapshots of calls that the HTTP layer abandons when their connection closes. */
    private static final Cleaner CLEANER = Cleaner.create();

    /** A snapshot that is being sent. */
    private static final class SnapshotTransfer {
        private final BoltSnapshot snapshot;
        private final String version;
        private final Cleaner.Cleanable held;

        private SnapshotTransfer(BoltSnapshot snapshot, String version, MemoryBudgets.Share memory) {
            this.snapshot = snapshot;
            this.version = version;
            this.held = CLEANER.register(this, () -> {
                snapshot.close();
                memory.release(RESERVED_BYTES);
            });
        }

        private Optional<List<SnapshotResponse>> next() {
            var messages = new ArrayList<SnapshotResponse>();
            while (messages.size() < CHUNKS_PER_TASK) {
                var part = snapshot.next();
                if (part == null) break;
                messages.add(SnapshotResponse.newBuilder()
                        .setRemainingBytes(part.remainingBytes())
                        .setBlob(UnsafeByteOperations.unsafeWrap(part.bytes()))
                        .setVersion(version)
                        .build());
            }
            return messages.isEmpty() ? Optional.empty() : Optional.of(messages);
        }

        /** A task may still be reading. */
        private void close(Executor reads) {
            reads.execute(held::clean);
        }
    }

    private SnapshotStreams() {}

    /**
     * Returns the chunks of a new snapshot. The source fails with TOO_MANY_REQUESTS if {@code memory} is exhausted, and
     * with DEADLINE_EXCEEDED if the client reads nothing for a minute.
     */
    public static Source<SnapshotResponse, NotUsed> of(ReadApi member, MemoryBudgets.Share memory) {
        var reads = member.blockingExecutor();
        return PullSource.<SnapshotTransfer, List<SnapshotResponse>>of(
                        () -> {
                            var flushed = new CompletableFuture<Done>();
                            member.afterFlush(() -> flushed.complete(Done.getInstance()));
                            return flushed.thenApplyAsync(done -> open(member, memory), reads);
                        },
                        transfer -> CompletableFuture.supplyAsync(transfer::next, reads),
                        transfer -> transfer.close(reads))
                .mapConcat(messages -> messages)
                .backpressureTimeout(STALL_TIMEOUT)
                .mapError(BackpressureTimeoutException.class, e -> new RpcException(EtcdError.DEADLINE_EXCEEDED));
    }

    private static SnapshotTransfer open(ReadApi member, MemoryBudgets.Share memory) {
        if (!memory.tryAcquire(RESERVED_BYTES)) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        BoltSnapshot snapshot = null;
        try {
            snapshot = BoltSnapshot.of(member.state());
            var version = member.state().members().storageVersion();
            return new SnapshotTransfer(snapshot, version == null ? "" : version, memory);
        } catch (RuntimeException e) {
            if (snapshot != null) snapshot.close();
            memory.release(RESERVED_BYTES);
            throw e;
        }
    }
}
