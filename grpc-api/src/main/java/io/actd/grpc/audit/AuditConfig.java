package io.actd.grpc.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Selects the calls that the audit log records, and the sink that receives the records.
 *
 * @param prefixes restricts the log to requests with a key under one of these prefixes, and to requests without keys;
 *     empty for all requests
 */
public record AuditConfig(AuditSink sink, Set<Kind> kinds, List<ByteString> prefixes) {
    /** Categories of calls. The flag uses these names in lower case. */
    public enum Kind {
        READ,
        WRITE,
        WATCH,
        LEASE,
        LOCK,
        AUTH,
        ADMIN;

        /** Returns null for health checks, which are never recorded. */
        static @Nullable Kind of(MethodDescriptor method) {
            return switch (method.getService().getName()) {
                case "KV" -> method.getName().startsWith("Range") ? READ : WRITE;
                case "Watch" -> WATCH;
                case "Lease" -> LEASE;
                case "Lock", "Election" -> LOCK;
                case "Auth" -> AUTH;
                case "Cluster", "Maintenance" -> ADMIN;
                case "Extension" ->
                    switch (method.getName()) {
                        case "QuotaSet" -> ADMIN;
                        case "Undo" -> WRITE;
                        default -> READ;
                    };
                default -> null;
            };
        }
    }

    /** Makes immutable copies of the collections. */
    public AuditConfig {
        kinds = Set.copyOf(kinds);
        prefixes = List.copyOf(prefixes);
    }
}
