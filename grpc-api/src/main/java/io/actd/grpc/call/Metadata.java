package io.actd.grpc.call;

import io.actd.grpc.auth.CertificateUser;
import io.actd.grpc.auth.ClientCertificate;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.RequestId;
import io.actd.requests.Caller;
import io.actd.requests.ClientType;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.apache.pekko.http.javadsl.model.AttributeKey;
import org.apache.pekko.http.javadsl.model.AttributeKeys;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.SslSessionInfo;
import org.jspecify.annotations.Nullable;

/** Collects the metadata of a request, header by header. The first value of a name wins. Not thread-safe. */
public final class Metadata {
    /** The units of {@code grpc-timeout}. */
    public static final Map<Character, TimeUnit> TIME_UNITS = Map.of(
            'H', TimeUnit.HOURS,
            'M', TimeUnit.MINUTES,
            'S', TimeUnit.SECONDS,
            'm', TimeUnit.MILLISECONDS,
            'u', TimeUnit.MICROSECONDS,
            'n', TimeUnit.NANOSECONDS);

    /** The attribute of an HTTP request whose client certificate may identify its user. */
    public static final AttributeKey<SSLSession> LOGIN_SESSION = AttributeKey.create("login-session", SSLSession.class);

    private static final String BEARER = "Bearer ";

    /** Clients may send 99999999H, but Pekko's timers accept at most 248 days. */
    private static final long MAX_TIMEOUT_NANOS = TimeUnit.DAYS.toNanos(100);

    private static final long MALFORMED = -1;

    private @Nullable String leader;
    private @Nullable String version;
    private @Nullable String traceParent;
    private @Nullable String requestId;
    private @Nullable String token;
    private @Nullable String authorization;
    private PutMetadata put = PutMetadata.NONE;
    private boolean gateway;
    private String userAgent = "";
    private boolean json;
    private long timeoutNanos = MALFORMED;

    /**
     * Adds a header.
     *
     * @param name in lower case; unknown names are ignored
     */
    public void add(String name, String value) {
        switch (name) {
            case "hasleader" -> leader = leader != null ? leader : value;
            case "client-api-version" -> version = version != null ? version : value;
            case "traceparent" -> traceParent = traceParent != null ? traceParent : value;
            case RequestId.HEADER -> requestId = requestId != null ? requestId : value;
            case "user-agent" -> userAgent = value;
            case "token" -> token = token != null ? token : value;
            case "authorization" -> authorization = authorization != null ? authorization : value;
            case "grpcgateway-accept" -> gateway = true; // spec A-33
            case PutMetadata.TTL, PutMetadata.SEQUENTIAL -> put = put.with(name, value);
            default -> {}
        }
    }

    /**
     * Sets the timeout from a {@code grpc-timeout} value. Returns false if the value is malformed (spec wire.md §8.5).
     */
    public boolean addTimeout(String timeout) {
        long nanos = parseTimeoutNanos(timeout);
        setTimeoutNanos(nanos);
        return nanos != MALFORMED;
    }

    /** Marks the caller as a program that uses the JSON gateway. */
    public void setJson() {
        json = true;
    }

    /** Sets the time that the call may take. */
    public void setTimeoutNanos(long nanos) {
        timeoutNanos = Math.min(nanos, MAX_TIMEOUT_NANOS);
    }

    /** Returns the time that the call may take; negative if there is no limit. */
    public long timeoutNanos() {
        return timeoutNanos;
    }

    /** Returns the field {@code token}, or else {@code authorization}, or else null. */
    public @Nullable String token() {
        return token != null ? token : authorization;
    }

    /** Returns the caller that sent this metadata with the request. A certificate needs {@link #LOGIN_SESSION}. */
    public Caller caller(HttpRequest request) {
        return caller(
                Exchanges.origin(request),
                request.getAttribute(AttributeKeys.sslSession)
                        .map(SslSessionInfo::getSession)
                        .orElse(null),
                request.getAttribute(LOGIN_SESSION).orElse(null));
    }

    /**
     * Returns the caller that sent this metadata. Its deadline is counted from now, less the time that the request has
     * waited in the transport's queues.
     *
     * @param session null without TLS
     */
    public Caller caller(Caller.Origin origin, @Nullable SSLSession session) {
        return caller(origin, session, session);
    }

    private Caller caller(Caller.Origin origin, @Nullable SSLSession session, @Nullable SSLSession forLogin) {
        var credential = token();
        var tls = gateway ? null : forLogin;
        if (credential != null && credential.startsWith(BEARER)) {
            credential = credential.substring(BEARER.length()); // spec A-18
        }
        return new Caller(
                origin,
                new Caller.Credentials.Presented(
                        credential,
                        () -> tls == null ? null : CertificateUser.of(tls),
                        () -> session == null ? null : ClientCertificate.of(session)),
                json ? ClientType.JSON : ClientType.ofGrpc(userAgent, version != null),
                "true".equals(leader),
                version,
                traceParent,
                requestId,
                timeoutNanos < 0 ? 0 : Math.max(1, System.nanoTime() + timeoutNanos - origin.queuedNanos()),
                put);
    }

    /** Parses up to eight digits and a unit, such as {@code 5S} or {@code 250m}; otherwise returns -1. */
    public static long parseTimeoutNanos(String timeout) {
        int digits = timeout.length() - 1;
        if (digits < 1 || digits > 8) return MALFORMED;
        long amount = 0;
        for (int i = 0; i < digits; i++) {
            int digit = timeout.charAt(i) - '0';
            if (digit < 0 || digit > 9) return MALFORMED;
            amount = amount * 10 + digit;
        }
        var unit = TIME_UNITS.get(timeout.charAt(digits));
        return unit == null ? MALFORMED : unit.toNanos(amount);
    }
}
