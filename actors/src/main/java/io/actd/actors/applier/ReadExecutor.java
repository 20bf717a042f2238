package io.actd.actors.applier;

import com.google.common.collect.Lists;
import io.actd.actors.api.ReadTask;
import java.util.List;
import java.util.concurrent.Executor;

/** Runs reads on dispatcher threads in small batches, so that several small reads share one thread hand-off. */
public record ReadExecutor(Executor executor) {
    private static final int READS_PER_TASK = 16;

    /** Submits the reads without waiting for them. The caller must not modify the list afterwards. */
    public void runAll(List<ReadTask> reads) {
        for (var batch : Lists.partition(reads, READS_PER_TASK)) executor.execute(() -> run(batch));
    }

    /**
     * Runs the reads in order on this thread. If a read throws, which it must not, the dispatcher reports the error and
     * the remaining reads still run.
     */
    private void run(List<ReadTask> reads) {
        int next = 0;
        try {
            while (next < reads.size()) reads.get(next++).run();
        } finally {
            if (next < reads.size()) runAll(reads.subList(next, reads.size()));
        }
    }
}
