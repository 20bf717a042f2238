package io.actd.multijvm.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchResponse;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Records the requests and responses of jetcd's watch; thread-safe.
 *
 * <p>jetcd 0.8.5 may skip events after a broken connection. When a watch is created, it takes the revision in the
 * header as the next revision to request, although earlier events may still arrive
 * ({@code WatchImpl.WatcherImpl.onNext}). If the connection breaks before they do, jetcd never requests them. This
 * class finds such gaps, which are not actd's fault.
 */
final class JetcdWatchInterceptor implements ClientInterceptor {
    private final List<WatchAttempt> parts = new ArrayList<>(); // guarded by this, like its elements

    /** The responses to one create request. */
    private static final class WatchAttempt {
        private final List<History.TimedResponse> responses = new ArrayList<>();
        private long from; // start revision asked for; 0 before the request
        private long last; // revision of the last event; 0 if none came
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        ClientCall<Q, R> call = next.newCall(method, options);
        return method.getFullMethodName().equals(WatchGrpc.getWatchMethod().getFullMethodName())
                ? new RecordingCall<>(call)
                : call;
    }

    private final class RecordingCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
        private final WatchAttempt part = new WatchAttempt();

        RecordingCall(ClientCall<Q, R> call) {
            super(call);
        }

        @Override
        public void start(Listener<R> listener, Metadata headers) {
            super.start(
                    new SimpleForwardingClientCallListener<>(listener) {
                        @Override
                        public void onMessage(R response) {
                            onResponse(part, ((MessageLite) response).toByteString());
                            super.onMessage(response);
                        }
                    },
                    headers);
        }

        @Override
        public void sendMessage(Q request) {
            if (request instanceof io.etcd.jetcd.api.WatchRequest watch && watch.hasCreateRequest()) {
                onCreateRequest(part, watch.getCreateRequest().getStartRevision());
            }
            super.sendMessage(request);
        }
    }

    private synchronized void onCreateRequest(WatchAttempt part, long from) {
        part.from = from;
        parts.add(part);
    }

    private synchronized void onResponse(WatchAttempt part, ByteString bytes) {
        try {
            WatchResponse response = WatchResponse.parseFrom(bytes);
            part.responses.add(new History.TimedResponse(System.nanoTime(), response));
            if (response.getEventsCount() > 0) {
                part.last = response.getEvents(response.getEventsCount() - 1)
                        .getKv()
                        .getModRevision();
            }
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each created watch, for the checker. */
    synchronized List<History.Watch> parts() {
        return parts.stream()
                .map(part -> new History.Watch(KeyRange.ZERO, KeyRange.ZERO, part.from, part.responses))
                .toList();
    }

    /** The missing revisions that jetcd never asked for. */
    synchronized Set<Long> skipped() {
        Set<Long> skipped = new HashSet<>();
        long last = parts.isEmpty() ? 0 : parts.get(0).from - 1;
        for (WatchAttempt part : parts) {
            for (long revision = last + 1; revision < part.from; revision++) {
                skipped.add(revision);
            }
            last = Math.max(last, part.last);
        }
        return skipped;
    }
}
