package io.actd.grpc.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Receives every request and its outcome, for the audit log. Thread-safe. */
public interface Auditor {
    /** Null if the request is not recorded. */
    @Nullable
    Entry begin(MethodDescriptor method, Message request, Caller caller);

    /** Incomplete while no request may begin, because the audit log has no room for its line. */
    CompletableFuture<?> room();

    /** A request without an answer yet. */
    interface Entry {
        /** @param response null if there is none, or not in one piece */
        void ended(GrpcStatus status, @Nullable Message response);
    }
}
