package io.actd.persistence.environment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemDiskTest {
    @Test
    void parallelReadFails_throwsAfterTheOthersHaveEnded() {
        var started = new AtomicInteger();
        var ended = new AtomicInteger();
        var two = new CountDownLatch(2);
        assertThrows(IllegalStateException.class, () -> new SystemDisk().readInParallel(() -> {
            int number = started.incrementAndGet();
            two.countDown();
            assertTrue(Uninterruptibles.awaitUninterruptibly(two, Duration.ofMinutes(1)));
            if (number == 1) throw new IllegalStateException();
            ended.incrementAndGet();
        }));
        assertEquals(started.get() - 1, ended.get());
    }

    @Test
    void backgroundSyncFails_resultReportsIt(@TempDir Path directory) throws IOException {
        var file = new SystemDisk().open(directory.resolve("file"));
        file.close();
        assertThrows(ExecutionException.class, file.startSync()::get);
    }
}
