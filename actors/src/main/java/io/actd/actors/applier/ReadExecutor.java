package io.actd.actors.applier;

import io.actd.actors.api.ReadTask;
import java.util.List;
import java.util.concurrent.Executor;

/** Runs reads on dispatcher threads in small batches, so that several small reads share one thread hand-off. */
public final class ReadExecutor {
    private static final int READS_PER_TASK = 16;

    private final Executor executor;

    /** Creates an instance that submits each batch of reads as one task to {@code executor}. */
    public ReadExecutor(Executor executor) {
        this.executor = executor;
    }

    /** Submits the reads without waiting for them. The caller must not modify the list afterwards. */
    public void runAll(List<ReadTask> reads) {
        for (int from = 0; from < reads.size(); from += READS_PER_TASK) {
            var batch = reads.subList(from, Math.min(from + READS_PER_TASK, reads.size()));
            executor.execute(() -> run(batch));
        }
    }

    /** If a read throws, which it must not, the dispatcher reports the error and the remaining reads still run. */
    private void run(List<ReadTask> reads) {
        int next = 0;
        try {
            while (next < reads.size()) reads.get(next++).run();
        } finally {
            if (next < reads.size()) runAll(reads.subList(next, reads.size()));
        }
    }
}
