package io.actd.actors.applier;

import io.actd.actors.api.ReadTask;
import java.util.List;
import java.util.concurrent.Executor;

/** Runs released reads on dispatcher threads, a few at a time, so that one hand-off serves several small reads. */
public final class ReadExecutor {
    private static final int READS_PER_TASK = 16;

    private final Executor executor;

    public ReadExecutor(Executor executor) {
        this.executor = executor;
    }

    public void runAll(List<ReadTask> reads) {
        for (int from = 0; from < reads.size(); from += READS_PER_TASK) {
            var batch = reads.subList(from, Math.min(from + READS_PER_TASK, reads.size()));
            executor.execute(() -> run(batch));
        }
    }

    /** If a read throws, which it must not, the dispatcher reports the error and the other reads still run. */
    private void run(List<ReadTask> reads) {
        int next = 0;
        try {
            while (next < reads.size()) reads.get(next++).run();
        } finally {
            if (next < reads.size()) runAll(reads.subList(next, reads.size()));
        }
    }
}
