package io.actd.grpc.gateway;

import static io.actd.requests.RpcException.invalid;

import io.actd.grpc.call.Metadata;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import java.util.Base64;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * The metadata in the headers of a JSON request (spec wire.md §8.5).
 *
 * @param trailers whether the client accepts HTTP trailers
 */
record JsonHeaders(Caller caller, boolean trailers) {
    private static final String METADATA = "grpc-metadata-";
    private static final Pattern INITIAL = Pattern.compile("(?<=^|-)[a-z]");

    /**
     * Reads the metadata of a JSON request.
     *
     * @param metadata fields that did not arrive as headers
     * @throws RpcException if a timeout or a binary header is malformed
     */
    static JsonHeaders of(HttpRequest request, Metadata metadata) {
        boolean trailers = false;
        var headers = ((org.apache.pekko.http.scaladsl.model.HttpRequest) request).headers();
        for (int i = 0, n = headers.length(); i < n; i++) {
            var header = headers.apply(i);
            var name = header.lowercaseName();
            if (name.startsWith(METADATA)) {
                if (name.endsWith("-bin")) requireBase64(name, header.value());
                var key = name.substring(METADATA.length());
                if (key.isEmpty()) throw new RpcException(GrpcStatus.internal("there is an empty key in the header"));
                metadata.add(key, header.value());
            } else if (name.equals("authorization") || name.equals("traceparent") || name.startsWith("actd-")) {
                metadata.add(name, header.value());
            } else if (name.equals("te")) {
                trailers |= header.value().toLowerCase(Locale.ROOT).contains("trailers");
            } else if (name.equals("grpc-timeout")) {
                addTimeout(header.value(), metadata);
            }
        }
        // A browser knows no other member, and should show the error.
        if (request.getHeader("origin").isEmpty()) metadata.setJson();
        return new JsonHeaders(metadata.caller(request), trailers);
    }

    /**
     * Sets the deadline from a timeout header. Accepts any integer and a unit, whereas gRPC allows at most eight
     * digits. 0 and an empty value mean no timeout.
     */
    private static void addTimeout(String text, Metadata metadata) {
        if (text.isEmpty()) return;
        int digits = text.length() - 1;
        var unit = Metadata.TIME_UNITS.get(text.charAt(digits));
        try {
            if (unit == null) throw new NumberFormatException();
            long amount = Long.parseLong(text, 0, digits, 10);
            if (amount != 0) metadata.setTimeoutNanos(Math.max(0, unit.toNanos(amount)));
        } catch (NumberFormatException e) {
            throw invalid("invalid grpc-timeout: " + text);
        }
    }

    private static void requireBase64(String name, String value) {
        try {
            Base64.getDecoder().decode(value);
        } catch (IllegalArgumentException e) {
            int at = value.split("[^A-Za-z0-9+/]", 2)[0].length();
            var displayed =
                    INITIAL.matcher(name).replaceAll(letter -> letter.group().toUpperCase(Locale.ROOT));
            throw invalid("invalid binary header " + displayed + ": illegal base64 data at input byte " + at);
        }
    }
}
