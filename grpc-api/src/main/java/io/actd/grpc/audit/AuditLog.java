package io.actd.grpc.audit;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.Auditor;
import io.actd.grpc.call.Caller;
import io.actd.grpc.call.GrpcStatus;
import io.actd.protocol.api.ResponseHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Writes one line of JSON for each request when it completes. */
public final class AuditLog implements Auditor {
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    /** What all records of one method share; {@code kind} is null if the method is never recorded. */
    private record MethodInfo(
            AuditConfig.@Nullable Kind kind,
            String name,
            AuditedFields auditedFields,
            @Nullable FieldDescriptor header) {
        static MethodInfo of(MethodDescriptor method) {
            var name = "/" + method.getService().getFullName() + "/" + method.getName();
            return new MethodInfo(
                    AuditConfig.Kind.of(method),
                    name,
                    AuditedFields.of(method.getInputType()),
                    method.getOutputType().findFieldByName("header"));
        }
    }

    private final AuditConfig config;
    private final KeyFilter keys;
    private final AccessControl access;
    private final Map<MethodDescriptor, MethodInfo> methodInfos = new ConcurrentHashMap<>();

    /**
     * @param access resolves the user name of a caller
     */
    public AuditLog(AuditConfig config, AccessControl access) {
        this.config = config;
        this.keys = new KeyFilter(config.prefixes());
        this.access = access;
    }

    @Override
    public CompletableFuture<?> awaitCapacity() {
        return config.sink().awaitCapacity();
    }

    @Override
    public @Nullable Entry begin(MethodDescriptor method, Message request, Caller caller) {
        var methodInfo = methodInfos.get(method);
        if (methodInfo == null) {
            methodInfo = MethodInfo.of(method);
            methodInfos.put(method, methodInfo);
        }
        if (methodInfo.kind == null || !config.kinds().contains(methodInfo.kind)) return null;
        // Resolve the user now, because the token may expire before the call completes.
        return new PendingEntry(methodInfo, request, caller, access.userName(caller), System.nanoTime());
    }

    private final class PendingEntry implements Entry {
        private final MethodInfo methodInfo;
        private final Message request;
        private final Caller caller;
        private final @Nullable String user;
        private final long startNanos;

        PendingEntry(MethodInfo methodInfo, Message request, Caller caller, @Nullable String user, long startNanos) {
            this.methodInfo = methodInfo;
            this.request = request;
            this.caller = caller;
            this.user = user;
            this.startNanos = startNanos;
        }

        @Override
        public void complete(GrpcStatus status, @Nullable Message response) {
            long micros = (System.nanoTime() - startNanos) / 1000;
            try (var line = new AuditRecord()) {
                var json = line.json;
                json.writeStartObject();
                json.writeStringField("ts", TIME.format(Instant.now()));
                if (user != null) line.writeField("user", user);
                json.writeStringField("address", address());
                json.writeStringField("rpc", methodInfo.name);
                if (caller.requestId() != null) line.writeField("request_id", caller.requestId());
                json.writeFieldName("request");
                var scan = keys.begin();
                methodInfo.auditedFields.write(request, line, scan);
                if (!scan.isSelected()) return;
                var put = caller.putMetadata();
                if (put.ttl() != null) line.writeField("ttl", put.ttl());
                if (put.sequential() != null) line.writeField("sequential", put.sequential());
                json.writeStringField("code", status.name());
                if (!status.message().isEmpty()) line.writeField("error", status.message());
                long revision = revision(response);
                if (revision > 0) json.writeNumberField("revision", revision);
                json.writeNumberField("us", micros);
                json.writeEndObject();
                line.writeTo(config.sink());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private String address() {
            var host = caller.address()
                    .getAddress()
                    .map(InetAddress::getHostAddress)
                    .orElse("");
            return (host.contains(":") ? "[" + host + "]" : host) + ":"
                    + caller.address().getPort();
        }

        private long revision(@Nullable Message response) {
            return methodInfo.header != null && response != null
                    ? ((ResponseHeader) response.getField(methodInfo.header)).getRevision()
                    : 0;
        }
    }
}
