package io.actd.extensions.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.api.MemberEvent;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.operation.Operation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Writes one line of JSON for each request when it completes, and for each change of managed membership.
 *
 * @param member the name of this member
 * @param prefixes only requests with a key under one of these, and requests without keys, are recorded; empty for all
 * @param readers sums up the calls of those who follow the Raft log
 */
record AuditLog(AuditSink sink, String member, Set<AuditKind> kinds, List<ByteString> prefixes, LogReaders readers)
        implements CallListener {
    @Override
    public @Nullable Observer onBegin(RpcMethod<?> method, CallContext call) {
        return method.descriptor().isServerStreaming()
                ? new AuditedStream(this, method, call)
                : begin(method, call.operation(), call);
    }

    /** Makes a unary call wait until the audit log has room. A stream waits later, with each of its requests. */
    @Override
    public @Nullable CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
        return method.descriptor().isServerStreaming() ? null : awaitCapacity();
    }

    /** Returns a stage for which a request must wait while the sink is full, or null. */
    @Nullable
    CompletionStage<?> awaitCapacity() {
        var capacity = sink.awaitCapacity();
        return capacity.isDone() ? null : capacity;
    }

    private boolean records(@Nullable AuditKind kind) {
        return kind != null && kinds.contains(kind);
    }

    /** Starts the record of a request, unless its kind is not recorded. */
    @Nullable
    Entry begin(RpcMethod<?> method, Operation operation, CallContext call) {
        return records(AuditKind.of(operation.policy().kind())) ? new Entry(method, operation.request(), call) : null;
    }

    void onEvent(MemberEvent event) {
        if (event instanceof MemberEvent.FromExtension(MembershipEvent change) && records(AuditKind.ADMIN)) {
            write(change);
        }
    }

    private void write(MembershipEvent event) {
        try (var line = new AuditRecord(member)) {
            var json = line.json;
            json.writeObjectFieldStart("membership");
            json.writeNumberField("version", event.getVersion());
            json.writeStringField("action", event.getAction().name().toLowerCase(Locale.ROOT));
            json.writeStringField("cause", event.getCause().name().toLowerCase(Locale.ROOT));
            if (!event.getName().isEmpty()) line.writeField("name", event.getName());
            if (event.getMemberId() != 0) json.writeStringField("id", Long.toHexString(event.getMemberId()));
            line.writeField("reason", event.getReason());
            json.writeEndObject();
            line.writeTo(sink);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    final class Entry implements Observer {
        private final RpcMethod<?> method;
        private final Message request;
        private final Caller caller;
        private final Requester requester;
        private final long startNanos = System.nanoTime();
        private @Nullable Message unaryResponse;

        Entry(RpcMethod<?> method, Message request, CallContext call) {
            this.method = method;
            this.request = request;
            this.caller = call.caller();
            this.requester = Requester.of(call);
        }

        @Override
        public void onResponse(ResponseBody body) {
            unaryResponse = body.message();
        }

        @Override
        public void onEnd(GrpcStatus status) {
            if (needsOwnLine(status)) complete(status, unaryResponse);
        }

        private boolean needsOwnLine(GrpcStatus status) {
            if (!status.equals(GrpcStatus.OK)) return true;
            if (LogReaders.PROBE.equals(request)) return readers.addProbe(caller.connection(), requester);
            if (request instanceof ReadLogRequest read && unaryResponse instanceof ReadLogResponse page) {
                return readers.add(caller.connection(), requester, read, page);
            }
            return true;
        }

        void complete(GrpcStatus status, @Nullable Message response) {
            long micros = (System.nanoTime() - startNanos) / 1000;
            try (var line = new AuditRecord(member)) {
                var json = line.json;
                requester.writeTo(line);
                json.writeStringField("rpc", method.grpcPath());
                if (caller.requestId() != null) line.writeField("request_id", caller.requestId());
                json.writeFieldName("request");
                var keys = new KeyFilter(prefixes);
                AuditedFields.write(request, line, keys);
                if (!keys.isSelected()) return;
                var put = caller.putMetadata();
                if (put.ttl() != null) line.writeField("ttl", put.ttl());
                if (put.sequential() != null) line.writeField("sequential", put.sequential());
                json.writeStringField("code", status.name());
                if (!status.message().isEmpty()) line.writeField("error", status.message());
                long revision = revision(response);
                if (revision > 0) json.writeNumberField("revision", revision);
                json.writeNumberField("us", micros);
                line.writeTo(sink);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private long revision(@Nullable Message response) {
            var header = method.descriptor().getOutputType().findFieldByName("header");
            return header == null || response == null ? 0 : ((ResponseHeader) response.getField(header)).getRevision();
        }
    }
}
