package io.actd.extensions.audit;

import io.actd.requests.CallContext;
import io.actd.requests.Caller;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * What the audit log says about who has sent a request.
 *
 * @param user null if the caller has no valid credentials
 * @param issuer null unless an outside issuer has given the caller its token
 * @param certificate null if the connection has none
 * @param address null for a Unix socket
 */
record Requester(
        @Nullable String user,
        @Nullable String issuer,
        Caller.@Nullable Certificate certificate,
        @Nullable InetSocketAddress address) {
    /** Finds the user now, because the token may expire before the call ends. */
    static Requester of(CallContext call) {
        var certificate = call.clientCredentials() instanceof Caller.Credentials.Presented presented
                ? presented.certificate.get()
                : null;
        return new Requester(
                call.userName(),
                call.tokenIssuer(),
                certificate,
                call.caller().origin().address());
    }

    void writeTo(AuditRecord line) throws IOException {
        if (user != null) line.writeField("user", user);
        if (issuer != null) line.writeField("issuer", issuer);
        if (certificate != null) write(certificate, line);
        line.json.writeStringField("address", hostAndPort());
    }

    private static void write(Caller.Certificate certificate, AuditRecord line) throws IOException {
        line.json.writeObjectFieldStart("certificate");
        line.writeField("subject", certificate.subject());
        if (!certificate.uris().isEmpty()) line.writeField("uri", String.join(" ", certificate.uris()));
        line.writeField("serial", certificate.serial());
        line.json.writeEndObject();
    }

    private String hostAndPort() {
        if (address == null) return ":0";
        var host = address.getAddress().getHostAddress();
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
    }
}
