package io.actd.actors.applier;

import com.google.common.collect.Lists;
import io.actd.actors.api.ReadTask;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Runs reads with few thread switches. A few reads go straight to the event loops that send their responses. Many would
 * hold up those loops, and run on a dispatcher in small batches.
 */
public record ReadExecutor(Executor executor) {
    private static final int READS_PER_TASK = 16;

    /** Submits the reads without waiting for them. */
    public void runAll(List<ReadTask> reads) {
        var remaining = new ArrayList<ReadTask>();
        for (var read : reads) {
            var loop = reads.size() <= READS_PER_TASK ? read.eventLoop() : null;
            if (loop == null || !loop.offer(read::run)) remaining.add(read);
        }
        for (var batch : Lists.partition(remaining, READS_PER_TASK)) executor.execute(() -> run(batch));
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
