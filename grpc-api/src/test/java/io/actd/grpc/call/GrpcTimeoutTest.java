package io.actd.grpc.call;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code grpc-timeout}, over gRPC and in JSON's headers. */
class GrpcTimeoutTest {
    @ParameterizedTest
    @CsvSource({
        "5S,5000000000",
        "250m,250000000",
        "7u,7000",
        "9n,9",
        "2M,120000000000",
        "1H,3600000000000",
        "5,-1",
        "-1S,-1"
    })
    void timeoutHeader_isParsedToNanos(String text, long nanos) { // spec wire.md §8.5
        assertEquals(nanos, Metadata.parseTimeoutNanos(text));
    }

    /** Pekko's timers reject 249 days, which would fail the call. */
    @Test
    void longestTimeout_fitsATimer() {
        var metadata = new Metadata();
        assertTrue(metadata.addTimeout("99999999H"));
        long days = Duration.ofNanos(metadata.caller(HttpRequest.create()).deadlineNanos() - System.nanoTime())
                .toDays();
        assertTrue(days > 90 && days < 248, days + " days");
    }
}
