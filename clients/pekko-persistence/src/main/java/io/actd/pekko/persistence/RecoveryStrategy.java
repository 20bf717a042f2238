package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.time.Duration;
import org.apache.pekko.projection.HandlerRecoveryStrategy;

/**
 * What a projection does if its handler fails. These are the strategies of Pekko's {@code HandlerRecoveryStrategy},
 * whose properties are internal to Pekko.
 *
 * @param retries how many more times the handler is called for the envelope
 * @param delay the time before each retry
 * @param skips whether the envelope is skipped after the last failure; otherwise the projection restarts at it
 */
public record RecoveryStrategy(int retries, Duration delay, boolean skips) {
    /** Rejects negative values with an {@link IllegalArgumentException}. */
    public RecoveryStrategy {
        if (retries < 0 || delay.isNegative()) {
            throw new IllegalArgumentException(
                    "the retries and their delay must not be negative: " + retries + ", " + delay);
        }
    }

    /** Restarts the projection at the envelope. */
    public static RecoveryStrategy fail() {
        return retryAndFail(0, Duration.ZERO);
    }

    /** Logs a warning, and continues with the next envelope. */
    public static RecoveryStrategy skip() {
        return retryAndSkip(0, Duration.ZERO);
    }

    /** Like {@link #fail}, after that many retries have failed too. */
    public static RecoveryStrategy retryAndFail(int retries, Duration delay) {
        return new RecoveryStrategy(retries, delay, false);
    }

    /** Like {@link #skip}, after that many retries have failed too. A stop between the retries skips nothing. */
    public static RecoveryStrategy retryAndSkip(int retries, Duration delay) {
        return new RecoveryStrategy(retries, delay, true);
    }

    static RecoveryStrategy of(Config root) {
        var path = "pekko.projection.recovery-strategy";
        var config = root.getConfig(path);
        return switch (config.getString("strategy")) {
            case "fail" -> fail();
            case "skip" -> skip();
            case "retry-and-fail" -> retryAndFail(config.getInt("retries"), config.getDuration("retry-delay"));
            case "retry-and-skip" -> retryAndSkip(config.getInt("retries"), config.getDuration("retry-delay"));
            default ->
                throw new ConfigException.BadValue(
                        path + ".strategy", "expected fail, skip, retry-and-fail or retry-and-skip");
        };
    }

    HandlerRecoveryStrategy toPekko() {
        if (retries == 0) return skips ? HandlerRecoveryStrategy.skip() : HandlerRecoveryStrategy.fail();
        return skips
                ? HandlerRecoveryStrategy.retryAndSkip(retries, delay)
                : HandlerRecoveryStrategy.retryAndFail(retries, delay);
    }
}
