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
    private record Form(
            AuditConfig.@Nullable Kind kind,
            String name,
            AuditedFields shape,
            @Nullable FieldDescriptor header) {
        static Form of(MethodDescriptor method) {
            var name = "/" + method.getService().getFullName() + "/" + method.getName();
            return new Form(
                    AuditConfig.Kind.of(method),
                    name,
                    AuditedFields.of(method.getInputType()),
                    method.getOutputType().findFieldByName("header"));
        }
    }

    private final AuditConfig config;
    private final KeyFilter keys;
    private final AccessControl access;
    private final Map<MethodDescriptor, Form> forms = new ConcurrentHashMap<>();

    /**
     * @param access resolves the user name of a caller
     */
    public AuditLog(AuditConfig config, AccessControl access) {
        this.config = config;
        this.keys = new KeyFilter(config.prefixes());
        this.access = access;
    }

    @Override
    public CompletableFuture<?> room() {
        return config.sink().room();
    }

    @Override
    public @Nullable Entry begin(MethodDescriptor method, Message request, Caller caller) {
        var form = forms.get(method);
        if (form == null) {
            form = Form.of(method);
            forms.put(method, form);
        }
        if (form.kind == null || !config.kinds().contains(form.kind)) return null;
        // Resolve the user now, because the token may expire before the call completes.
        return new Pending(form, request, caller, access.name(caller), System.nanoTime());
    }

    private final class Pending implements Entry {
        private final Form form;
        private final Message request;
        private final Caller caller;
        private final @Nullable String user;
        private final long begunNanos;

        Pending(Form form, Message request, Caller caller, @Nullable String user, long begunNanos) {
            this.form = form;
            this.request = request;
            this.caller = caller;
            this.user = user;
            this.begunNanos = begunNanos;
        }

        @Override
        public void ended(GrpcStatus status, @Nullable Message response) {
            long micros = (System.nanoTime() - begunNanos) / 1000;
            try (var line = new AuditRecord()) {
                var json = line.json;
                json.writeStartObject();
                json.writeStringField("ts", TIME.format(Instant.now()));
                if (user != null) line.field("user", user);
                json.writeStringField("address", address());
                json.writeStringField("rpc", form.name);
                json.writeFieldName("request");
                var seen = keys.begin();
                form.shape.write(request, line, seen);
                if (!seen.passes()) return;
                json.writeStringField("code", status.name());
                if (!status.message().isEmpty()) line.field("error", status.message());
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
            return form.header != null && response != null
                    ? ((ResponseHeader) response.getField(form.header)).getRevision()
                    : 0;
        }
    }
}
