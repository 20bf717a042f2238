package io.actd.grpc.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which calls the audit log records, and where its lines go.
 *
 * @param prefixes only requests with a key that begins with one of these, and requests without keys; empty: all
 */
public record AuditConfig(AuditSink sink, Set<Kind> kinds, List<ByteString> prefixes) {
    /** Kinds of calls, as the flag names them in lower case. */
    public enum Kind {
        READ,
        WRITE,
        WATCH,
        LEASE,
        LOCK,
        AUTH,
        ADMIN;

        /** Null for health checks, which are never recorded. */
        static @Nullable Kind of(MethodDescriptor method) {
            return switch (method.getService().getName()) {
                case "KV" -> method.getName().startsWith("Range") ? READ : WRITE;
                case "Watch" -> WATCH;
                case "Lease" -> LEASE;
                case "Lock", "Election" -> LOCK;
                case "Auth" -> AUTH;
                case "Cluster", "Maintenance" -> ADMIN;
                default -> null;
            };
        }
    }

    public AuditConfig {
        kinds = Set.copyOf(kinds);
        prefixes = List.copyOf(prefixes);
    }
}
