package io.actd.requests.maintenance;

import com.google.protobuf.Message;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.DefragmentResponse;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashRequest;
import io.actd.requests.Call;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Procedure;
import io.actd.requests.RpcException;
import io.actd.requests.Shared;
import io.actd.statemachine.StoreMaintenance;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Permissions.Right;
import io.actd.statemachine.operation.State;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A pass over this member's whole store, which needs root or a right, and changes no replicated state. */
public interface StoreScan extends Procedure, Operation.ForRoot {
    @Override
    default Policy policy() {
        return Policy.read(Priority.ADMIN, Kind.ADMIN, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.VOTERS);
    }

    @Override
    default boolean isCurrentOnLeader() {
        return true;
    }

    @Override
    default Cost cost(State state) {
        return Cost.SCAN;
    }

    private static CompletionStage<Message> hash(
            Call call, boolean upToRevision, Function<StoreMaintenance, Outcome> hash) {
        long startNanos = call.state().clock().nanoTime();
        var outcome = hash.apply(call.member().state().maintenance());
        call.processor().metrics().recordHash(upToRevision, call.state().clock().nanoTime() - startNanos);
        return ResponseCallback.ask(callback -> callback.complete(outcome), Message.class);
    }

    /** Spec MT-14. */
    record Hash(HashRequest request) implements StoreScan {

        @Override
        public CompletionStage<Message> execute(Call call) {
            return hash(call, false, StoreMaintenance::hash);
        }
    }

    /** Spec MT-15. */
    record HashKv(HashKVRequest request) implements StoreScan {
        @Override
        public void authorize(Permissions caller, State state) {
            caller.requireAnyOf(Right.BACKUP, Right.STANDBY);
        }

        @Override
        public CompletionStage<Message> execute(Call call) {
            return hash(call, true, store -> store.hashKv(request));
        }
    }

    /** Reclaims the space of deleted records without blocking other requests (spec MT-11). */
    record Defragment(DefragmentRequest request) implements StoreScan {
        @Override
        public Policy policy() {
            return StoreScan.super.policy().with(Kind.MAINTENANCE);
        }

        @Override
        public void authorize(Permissions caller, State state) {
            caller.requireAnyOf(Right.DEFRAG);
        }

        private static final Logger log = LoggerFactory.getLogger(Defragment.class);
        private static final Shared<AtomicBoolean> RUNNING = new Shared<>(processor -> new AtomicBoolean());

        /**
         * Defragments the store, after any running compaction has deleted its records. It fails with
         * {@code TOO_MANY_REQUESTS} during another defragmentation.
         */
        @Override
        public CompletionStage<DefragmentResponse> execute(Call call) {
            EtcdError.TOO_MANY_REQUESTS.throwIf(RUNNING.get(call).getAndSet(true));
            return call.member()
                    .afterCompaction()
                    .thenApplyAsync(done -> reclaimSpace(call), call.member().blockingExecutor())
                    .whenComplete((response, failure) -> RUNNING.get(call).set(false));
        }

        /** Frees the space of deleted records. Pauses for half of the time, because writes need the same disk. */
        private static DefragmentResponse reclaimSpace(Call call) {
            var store = call.member().state().maintenance();
            long before = store.dbSizeBytes();
            try {
                call.processor()
                        .metrics()
                        .timeDefragmentation(
                                () -> store.defragment(true, call.state().clock()::pause));
            } catch (UncheckedIOException e) {
                if (e instanceof CorruptStoreException) throw e;
                log.warn("failed to defragment", e);
                // The caller is an operator, who needs to know if the disk is full.
                var cause = Objects.requireNonNull(e.getCause());
                throw new RpcException(GrpcStatus.internal("actd: failed to defragment: " + cause.getMessage()));
            }
            log.atInfo()
                    .addKeyValue("current-db-size-bytes-diff", store.dbSizeBytes() - before)
                    .log("finished defragmenting");
            return DefragmentResponse.getDefaultInstance();
        }
    }
}
