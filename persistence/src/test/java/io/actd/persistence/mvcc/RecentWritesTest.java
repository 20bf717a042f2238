package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.RecentWrites.Window;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RecentWritesTest {
    private long seconds;
    private final RecentWrites writes = new RecentWrites(new Clock() {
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
    });

    @Test
    void window_isTheUncompactedPartOfTheLastMinute() {
        for (; seconds < 100; seconds++) writes.onWrite(1000 + seconds);
        assertEquals(new Window(1040, 60), writes.window(-1));
        assertEquals(new Window(1090, 10), writes.window(1090));
        seconds += 60;
        assertEquals(Long.MAX_VALUE, writes.window(-1).afterRevision());
    }
}
