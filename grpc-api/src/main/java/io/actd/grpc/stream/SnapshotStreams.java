package io.actd.grpc.stream;

import com.google.protobuf.UnsafeByteOperations;
import io.actd.actors.api.ReadApi;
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
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.BackpressureTimeoutException;
import org.apache.pekko.stream.javadsl.Source;

/**
 * The store as a file of etcd's, sent while it is read (spec MT-13). It holds everything applied before the call. Writes,
 * Raft and other reads do not wait for it: it reads one flushed state on the threads for long reads.
 */
public final class SnapshotStreams {
    /** Read in one task, or threads would change hands too often. */
    private static final int PARTS = 8;

    /** Parts, their messages, and the page of rows that is being written. */
    private static final long HELD_BYTES = 1 << 20;

    /** How long a client may take nothing before the call ends, because the store must keep old rows meanwhile. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Closes the snapshots of calls that the HTTP layer forgets when their connection ends. */
    private static final Cleaner FORGOTTEN = Cleaner.create();

    /** A snapshot on its way. */
    private static final class Sending {
        private final BoltSnapshot image;
        private final String version;
        private final Cleaner.Cleanable held;

        private Sending(BoltSnapshot image, String version, MemoryBudgets.Share memory) {
            this.image = image;
            this.version = version;
            this.held = FORGOTTEN.register(this, () -> {
                image.close();
                memory.release(HELD_BYTES);
            });
        }

        private Optional<List<SnapshotResponse>> next() {
            var messages = new ArrayList<SnapshotResponse>();
            while (messages.size() < PARTS) {
                var part = image.next();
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
        private CompletionStage<Done> close(Executor reads) {
            return CompletableFuture.runAsync(held::clean, reads).thenApply(closed -> Done.getInstance());
        }
    }

    private SnapshotStreams() {}

    public static Source<SnapshotResponse, NotUsed> of(ReadApi member, MemoryBudgets.Share memory) {
        var reads = member.blockingExecutor();
        return Source.unfoldResourceAsync(
                        () -> {
                            var flushed = new CompletableFuture<Done>();
                            member.afterFlush(() -> flushed.complete(Done.getInstance()));
                            return flushed.thenApplyAsync(done -> open(member, memory), reads);
                        },
                        sending -> CompletableFuture.supplyAsync(sending::next, reads),
                        sending -> sending.close(reads))
                .mapConcat(messages -> messages)
                .backpressureTimeout(PATIENCE)
                .mapError(BackpressureTimeoutException.class, e -> new RpcException(EtcdError.DEADLINE_EXCEEDED));
    }

    private static Sending open(ReadApi member, MemoryBudgets.Share memory) {
        if (!memory.tryAcquire(HELD_BYTES)) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        BoltSnapshot image = null;
        try {
            image = BoltSnapshot.of(member.state());
            var version = member.state().members().storageVersion();
            return new Sending(image, version == null ? "" : version, memory);
        } catch (RuntimeException e) {
            if (image != null) image.close();
            memory.release(HELD_BYTES);
            throw e;
        }
    }
}
