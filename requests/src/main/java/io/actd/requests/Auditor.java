package io.actd.requests;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Receives every request and its outcome, for the audit log. Thread-safe. */
public interface Auditor {
    /** Returns whether requests of this kind are recorded. */
    boolean records(Operation.AuditKind kind);

    /** Starts the record of a request. The user is null if it is unknown. */
    Entry begin(MethodDescriptor method, Message request, Caller caller, @Nullable String user);

    /** Returns a future that is incomplete while the audit log is full and no request may start. */
    CompletableFuture<?> awaitCapacity();

    /** The record of a request that has not completed yet. */
    interface Entry {
        /**
         * Writes the record.
         *
         * @param response null if there is none
         */
        void complete(GrpcStatus status, @Nullable Message response);
    }
}
