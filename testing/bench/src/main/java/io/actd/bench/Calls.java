package io.actd.bench;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** The calls of one type by one client. Times are in seconds since the fault. */
record Calls(List<Call> all) {
    /** The error is null if the call has succeeded. */
    record Call(double sent, double returned, @Nullable String error) {}

    /**
     * The longest time from sending a call during the fault until it or a later one has succeeded.
     *
     * @param end the time at which the client stopped sending, which also ends a pause
     */
    double longestPause(double end) {
        double longest = 0;
        double nextSuccess = end;
        for (var call : all.stream()
                .sorted(Comparator.comparingDouble(Call::sent).reversed())
                .toList()) {
            if (call.error == null) nextSuccess = Math.min(nextSuccess, call.returned);
            longest = Math.max(longest, nextSuccess - Math.max(0, call.sent));
        }
        return longest;
    }

    /** The text of an error without long numbers, such as ports and durations, so that like errors are equal. */
    static String describe(Throwable error) {
        if (error instanceof ExecutionException && error.getCause() != null) return describe(error.getCause());
        return Objects.requireNonNullElse(error.getMessage(), error.toString()).replaceAll("\\d[\\d.]{3,}", "N");
    }
}
