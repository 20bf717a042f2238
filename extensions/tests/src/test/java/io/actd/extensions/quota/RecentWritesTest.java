package io.actd.extensions.quota;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.quota.RecentWrites.Window;
import io.actd.persistence.environment.Clock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RecentWritesTest {
    private long seconds;
    private final RecentWrites writes = new RecentWrites(
            new Clock() {
                @Override
                public long nanoTime() {
                    return Duration.ofSeconds(seconds).toNanos();
                }

                @Override
                public long epochMillis() {
                    throw new UnsupportedOperationException();
                }

                @Override
                public void schedule(Duration delay, Runnable task) {
                    throw new UnsupportedOperationException();
                }
            },
            1000);

    @Test
    void window_isTheUncompactedPartOfTheLastMinute() {
        for (; seconds < 100; seconds++) writes.advanceTo(1001 + seconds);
        assertEquals(new Window(1040, 60), writes.window(-1));
        assertEquals(new Window(1090, 10), writes.window(1090));
        seconds += 60;
        assertEquals(Long.MAX_VALUE, writes.window(-1).afterRevision());
    }
}
