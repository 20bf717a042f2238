package io.actd.grpc.audit;

import com.google.protobuf.ByteString;
import io.actd.statemachine.operation.Operation;
import java.util.List;
import java.util.Set;

/**
 * Selects the calls that the audit log records, and the sink that receives the records.
 *
 * @param prefixes restricts the log to requests with a key under one of these prefixes, and to requests without keys;
 *     empty for all requests
 */
public record AuditConfig(AuditSink sink, Set<Operation.AuditKind> kinds, List<ByteString> prefixes) {

    /** Makes immutable copies of the collections. */
    public AuditConfig {
        kinds = Set.copyOf(kinds);
        prefixes = List.copyOf(prefixes);
    }
}
