package io.actd.client;

import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.grpc.Metadata;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the {@link CallInterceptor}s for one call, and keeps the headers that they add. */
final class Interception {
    private static final System.Logger LOG = System.getLogger("io.actd.client");

    private final Metadata headers = new Metadata();
    private final List<CallInterceptor.Listener> listeners = new ArrayList<>();

    Interception(String method, List<CallInterceptor> interceptors, CompletableFuture<?> call) {
        for (var interceptor : interceptors) {
            logFailure(() -> {
                var listener = interceptor.onStart(method, (name, value) -> headers.put(Call.header(name), value));
                listeners.add(listener);
                long startNanos = System.nanoTime();
                call.whenComplete((result, failure) -> logFailure(
                        () -> listener.onComplete(status(failure), Duration.ofNanos(System.nanoTime() - startNanos))));
            });
        }
    }

    void onResponse(Object request, Object response) {
        if (listeners.isEmpty()) return;
        var header = linearizableHeader(request, response);
        if (header == null) return;
        for (var listener : listeners) {
            logFailure(() -> listener.onResponse(header.getClusterId(), header.getRevision(), header.getRaftTerm()));
        }
    }

    private static @Nullable ResponseHeader linearizableHeader(Object request, Object response) {
        if (response instanceof PutResponse put) return put.getHeader();
        if (response instanceof DeleteRangeResponse delete) return delete.getHeader();
        if (response instanceof RangeResponse range && !((RangeRequest) request).getSerializable()) {
            return range.getHeader();
        }
        if (response instanceof TxnResponse txn && !isSerializable((TxnRequest) request)) return txn.getHeader();
        return null;
    }

    private static boolean isSerializable(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .allMatch(op -> op.hasRequestTxn()
                        ? isSerializable(op.getRequestTxn())
                        : op.getRequestRange().getSerializable());
    }

    private static void logFailure(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "an interceptor failed", e);
        }
    }

    private static String status(@Nullable Throwable failure) {
        if (failure == null) return "OK";
        return failure instanceof StoreException known ? known.status() : "CANCELLED";
    }

    void addHeadersTo(Metadata request) {
        request.merge(headers);
    }
}
