package io.actd.protocol;

import com.google.common.net.InetAddresses;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;

/**
 * Server Name Indication (SNI), by which gateways route TLS connections. By themselves, the JDK and Netty omit a name
 * without a dot.
 */
public final class ServerNames {
    private ServerNames() {}

    /**
     * Makes a client's engine send the host for which it was created, if RFC 6066 §3 allows that. Call it before the
     * handshake.
     */
    public static void indicate(SSLEngine engine) {
        var host = engine.getPeerHost();
        if (host == null || InetAddresses.isInetAddress(host)) return;
        var parameters = engine.getSSLParameters();
        try {
            parameters.setServerNames(List.of(new SNIHostName(host)));
        } catch (IllegalArgumentException notAHostName) {
            return;
        }
        engine.setSSLParameters(parameters);
    }
}
