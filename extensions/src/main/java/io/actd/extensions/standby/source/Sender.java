package io.actd.extensions.standby.source;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Who makes a call to the source, as its metadata says.
 *
 * @param standby the name of the standby. The source counts calls by it, because it is sent as the API version
 * @param token empty for none, in which case the source takes the user from the standby's certificate
 * @param isProxy whether the source must not take the user from that certificate
 */
public record Sender(String standby, String token, boolean isProxy) {
    /** Returns the headers of the call, by their names in lower case. A member without a leader refuses it. */
    public Map<String, String> metadata() {
        var headers = new LinkedHashMap<String, String>();
        headers.put("hasleader", "true");
        headers.put("client-api-version", standby);
        if (!token.isEmpty()) headers.put("token", token);
        if (isProxy) headers.put("grpcgateway-accept", "*/*");
        return headers;
    }
}
