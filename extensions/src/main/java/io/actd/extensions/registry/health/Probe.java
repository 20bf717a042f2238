package io.actd.extensions.registry.health;

import com.google.common.net.HostAndPort;
import java.time.Duration;
import java.util.Map;

/**
 * One way to find out whether an instance is healthy.
 *
 * @param target has a port
 * @param resource the path and query for HTTP; the service name for gRPC, which is empty for the whole server
 * @param headers of an HTTP request; they replace the default ones, and their values may be secrets
 * @param serverName the host name or IP address for which the certificate must be valid, without a final dot
 * @param timeout covers the name lookup, the connection and the response
 */
record Probe(
        Type type,
        HostAndPort target,
        String resource,
        Map<String, String> headers,
        Tls tls,
        String serverName,
        Duration timeout) {

    enum Type {
        HTTP,
        TCP,
        GRPC
    }

    enum Tls {
        OFF,
        VERIFIED,
        UNVERIFIED
    }

    enum Verdict {
        PASSED,
        FAILED,
        /** The definition is invalid, or its target is forbidden. No threshold applies. */
        REJECTED
    }

    /**
     * The result of a probe.
     *
     * @param output the reason; never contains text that the target sent, because the author of a check can read it
     */
    record Result(Verdict verdict, String output) {
        static Result of(boolean passed, String output) {
            return new Result(passed ? Verdict.PASSED : Verdict.FAILED, output);
        }

        boolean passed() {
            return verdict == Verdict.PASSED;
        }
    }
}
