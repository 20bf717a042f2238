package io.actd.extensions.registry.health;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Optional;

/**
 * The value of a status key.
 *
 * @param output the result that led to this state
 * @param sinceMillis when the check entered this state, in milliseconds since the epoch
 */
record CheckState(boolean passing, String output, long sinceMillis) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String NOT_PROBED = "not probed yet";
    private static final int MAX_BYTES = 4096;

    /** Returns the state of a new check, which its first result replaces. */
    static CheckState initial(long nowMillis) {
        return new CheckState(false, NOT_PROBED, nowMillis);
    }

    /** Parses the value of a status key. Returns empty for one that no leader has written. */
    static Optional<CheckState> parse(ByteString value) {
        if (value.size() > MAX_BYTES) return Optional.empty();
        try {
            var json = JSON.readTree(value.toStringUtf8());
            var status = json.path("status").asText();
            if (!status.equals("passing") && !status.equals("critical")) return Optional.empty();
            return Optional.of(new CheckState(
                    status.equals("passing"),
                    json.path("output").asText(),
                    json.path("since").asLong()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    boolean isInitial() {
        return !passing && output.equals(NOT_PROBED);
    }

    ByteString toJson() {
        return ByteString.copyFromUtf8(JSON.createObjectNode()
                .put("status", passing ? "passing" : "critical")
                .put("output", output)
                .put("since", sinceMillis)
                .toString());
    }
}
