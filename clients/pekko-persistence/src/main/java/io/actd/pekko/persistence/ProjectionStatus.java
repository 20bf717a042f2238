package io.actd.pekko.persistence;

import io.actd.client.KeyValue;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * What a worker of a projection has last reported.
 *
 * @param state whether it processes envelopes
 * @param lag the age of the envelope that it is at, in whole seconds; zero if it is idle. It also grows while the
 *     worker fails.
 * @param error the failure that it retries or restarts for; empty if there is none
 */
public record ProjectionStatus(State state, Duration lag, String error) {
    private static final Pattern TEXT = Pattern.compile("([A-Z]+) (\\d+)\n?(.*)", Pattern.DOTALL);

    /** The states of a worker. */
    public enum State {
        /** It processes envelopes, or waits for them. */
        RUNNING,
        /** It waits for {@link ActdProjection#resume}, and no call of its handler is in progress. */
        PAUSED,
        /** It waits for a retry or a restart. */
        FAILING
    }

    static ProjectionStatus parse(KeyValue stored) {
        var fields = TEXT.matcher(stored.asString());
        if (!fields.matches()) {
            throw new IllegalStateException(stored.key() + " does not hold the status of a projection");
        }
        return new ProjectionStatus(
                State.valueOf(fields.group(1)), Duration.ofSeconds(Long.parseLong(fields.group(2))), fields.group(3));
    }

    String format() {
        return state + " " + lag.toSeconds() + (error.isEmpty() ? "" : "\n" + error);
    }
}
