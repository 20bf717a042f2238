package io.actd.grpc.config;

import io.actd.grpc.audit.AuditConfig;
import io.actd.grpc.auth.AuthConfig;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the API layer.
 *
 * @param serverVersion e.g. {@code 3.6.0} (spec MT-9)
 * @param maxRequestBytes largest encoded raft request (spec requests.md)
 * @param maxTxnOps limit of spec TX-2
 * @param quotaBytes effective space quota as Status shows it, 0 or less: none
 * @param maxConcurrentStreams per connection; {@link #MAX_STREAMS} at most, whatever is asked for
 * @param maxConnectionsPerAddress 0: any number
 * @param electionTimeout period of the check behind {@code hasleader} (spec W-29)
 * @param pingInterval HTTP/2 pings while calls are open, zero: none
 * @param pingTimeout connection is dropped if a ping is not answered within this time
 * @param corsOrigins origins allowed to read answers, {@code *} for all (spec OP-77)
 * @param hostWhitelist host names plain HTTP answers to; empty or {@code *}: all (spec OP-78)
 * @param learnerReads a learner serves linearizable ranges too, which etcd's do not (spec M-14)
 * @param gateway serve the API as JSON, too (spec wire.md §8)
 * @param auth how clients authenticate
 * @param audit which calls the audit log records; null: none
 */
public record ApiConfig(
        String serverVersion,
        int maxRequestBytes,
        int maxTxnOps,
        long quotaBytes,
        int maxConcurrentStreams,
        int maxConnectionsPerAddress,
        Duration electionTimeout,
        Duration pingInterval,
        Duration pingTimeout,
        Set<String> corsOrigins,
        Set<String> hostWhitelist,
        boolean learnerReads,
        boolean gateway,
        AuthConfig auth,
        @Nullable AuditConfig audit) {
    /** Most calls open at once on one connection. */
    public static final int MAX_STREAMS = 16_384;

    /** Bytes that a gRPC message may have beyond {@code maxRequestBytes} (spec requests.md). */
    private static final int GRPC_OVERHEAD_BYTES = 512 * 1024;

    public ApiConfig {
        if (maxRequestBytes <= 0) throw new IllegalArgumentException("maxRequestBytes " + maxRequestBytes);
        if (maxTxnOps <= 0) throw new IllegalArgumentException("maxTxnOps " + maxTxnOps);
        maxConcurrentStreams = maxConcurrentStreams <= 0 ? MAX_STREAMS : Math.min(maxConcurrentStreams, MAX_STREAMS);
        corsOrigins = Set.copyOf(corsOrigins);
        hostWhitelist = Set.copyOf(hostWhitelist);
    }

    /** The defaults of spec requests.md. */
    public static ApiConfig defaults(String serverVersion) {
        return new ApiConfig(
                serverVersion,
                1_572_864,
                128,
                2L << 30,
                MAX_STREAMS,
                0,
                Duration.ofSeconds(1),
                Duration.ofSeconds(30),
                Duration.ofSeconds(15),
                Set.of("*"),
                Set.of("*"),
                false,
                true,
                AuthConfig.DEFAULTS,
                null);
    }

    /** The same with other logins and another audit log. */
    public ApiConfig with(AuthConfig logins, @Nullable AuditConfig otherAudit) {
        return new ApiConfig(
                serverVersion,
                maxRequestBytes,
                maxTxnOps,
                quotaBytes,
                maxConcurrentStreams,
                maxConnectionsPerAddress,
                electionTimeout,
                pingInterval,
                pingTimeout,
                corsOrigins,
                hostWhitelist,
                learnerReads,
                gateway,
                logins,
                otherAudit);
    }

    /** Largest message taken from a client. */
    public int maxReceiveBytes() {
        return maxRequestBytes + GRPC_OVERHEAD_BYTES;
    }
}
