package io.actd.grpc.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Receives every request and its outcome, for the audit log. Thread-safe. */
public interface Auditor {
    /** Starts the record of a request. Returns null if the request is not recorded. */
    @Nullable
    Entry begin(MethodDescriptor method, Message request, Caller caller);

    /** Returns a future that is incomplete while the audit log is full and no request may start. */
    CompletableFuture<?> awaitCapacity();

    /** The record of a request that has not completed yet. */
    interface Entry {
        /**
         * Writes the record.
         *
         * @param response null if there is none, or if it is streamed
         */
        void complete(GrpcStatus status, @Nullable Message response);
    }
}
