package io.actd.extensions.audit;

import io.actd.requests.CallContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * What the audit log says about who has sent a request.
 *
 * @param user null if the caller has no valid credentials
 * @param address null for a Unix socket
 */
record Requester(@Nullable String user, @Nullable InetSocketAddress address) {
    /** Finds the user now, because the token may expire before the call ends. */
    static Requester of(CallContext call) {
        return new Requester(call.userName(), call.caller().origin().address());
    }

    void writeTo(AuditRecord line) throws IOException {
        if (user != null) line.writeField("user", user);
        line.json.writeStringField("address", hostAndPort());
    }

    private String hostAndPort() {
        if (address == null) return ":0";
        var host = address.getAddress().getHostAddress();
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
    }
}
