package io.actd.registry.health;

import com.google.common.net.HostAndPort;
import java.time.Duration;

/**
 * One way to find out whether an instance is healthy.
 *
 * @param target has a port
 * @param resource the path and query for HTTP; the service name for gRPC, which is empty for the whole server
 * @param timeout covers the name lookup, the connection and the response
 */
record Probe(Type type, HostAndPort target, String resource, Tls tls, Duration timeout) {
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
