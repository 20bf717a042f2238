package io.actd.actors.applier;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.api.ReadTask;
import io.actd.actors.dispatch.EventLoop;
import io.actd.protocol.EtcdError;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class ReadExecutorTest {

    private final List<Runnable> pool = new ArrayList<>();
    private final List<Runnable> loop = new ArrayList<>();
    private int completed;

    private void runAll(int reads, Executor queue) {
        new ReadExecutor(pool::add).runAll(Collections.nCopies(reads, new ReadTask() {
            @Override
            public void run() {
                completed++;
            }

            @Override
            public void reject(EtcdError error) {
                throw new AssertionError(error);
            }

            @Override
            public EventLoop eventLoop() {
                return new EventLoop(queue, () -> false);
            }
        }));
        assertEquals(0, completed, "reads on the thread of Raft or the applier");
        pool.forEach(Runnable::run);
        loop.forEach(Runnable::run);
        assertEquals(reads, completed);
    }

    @Test
    void fewReads_runOnTheirEventLoops() {
        runAll(16, loop::add);
        assertEquals(List.of(), pool);
    }

    @Test
    void manyReads_runOnThePool() {
        runAll(17, loop::add);
        assertEquals(List.of(), loop);
    }

    @Test
    void loopHasStopped_readsRunOnThePool() {
        runAll(2, task -> {
            throw new RejectedExecutionException();
        });
        assertEquals(1, pool.size());
    }
}
