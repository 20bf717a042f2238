package io.actd.client.internal;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Uninterruptibles;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ElasticThreadPoolTest {
    private final ElasticThreadPool pool = new ElasticThreadPool(1, Threads.daemons("elastic"));

    @Test
    void burstOfShortTasks_sharesFewThreads() throws InterruptedException {
        var threads = ConcurrentHashMap.<Thread>newKeySet();
        var done = new CountDownLatch(20_000);
        for (long i = done.getCount(); i > 0; i--) {
            pool.execute(() -> {
                threads.add(Thread.currentThread());
                done.countDown();
            });
        }
        assertTrue(done.await(1, TimeUnit.MINUTES));
        assertTrue(threads.size() < 16, threads.size() + " threads");
    }

    @Test
    void tasksWaitForLaterOnes_allRun() throws InterruptedException {
        var started = new CountDownLatch(300);
        for (long i = started.getCount(); i > 0; i--) {
            pool.execute(() -> {
                started.countDown();
                Uninterruptibles.awaitUninterruptibly(started);
            });
        }
        assertTrue(started.await(1, TimeUnit.MINUTES));
    }

    @Test
    void taskBlocksInIo_nextTaskRuns() throws Exception {
        try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            pool.execute(new FutureTask<>(socket::accept));
            var done = new CountDownLatch(1);
            pool.execute(done::countDown);
            assertTrue(done.await(1, TimeUnit.MINUTES));
        }
    }
}
