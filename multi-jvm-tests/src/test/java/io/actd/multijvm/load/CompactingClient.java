package io.actd.multijvm.load;

import io.actd.multijvm.client.Await;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.KVGrpc;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Compacts regularly, but keeps all history that other clients still need. Never compacts while a caller holds its lock. */
final class CompactingClient {
    private static final Duration INTERVAL = Duration.ofMillis(300);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int RETAINED_REVISIONS = 30;

    private final RecordingClient client;
    private final SplittableRandom random;
    private final LongSupplier seen;
    private long asked; // guarded by this

    /** @param seen the revision up to which no client needs the history any more */
    CompactingClient(RecordingClient client, SplittableRandom random, LongSupplier seen) {
        this.client = client;
        this.random = random;
        this.seen = seen;
        this.asked = client.recorder().compacted();
    }

    RecordingClient client() {
        return client;
    }

    /** Waits a moment, then compacts if there is anything to compact; false if the outcome is unknown. */
    boolean step(BooleanSupplier stopped) {
        long until = System.nanoTime() + INTERVAL.toNanos();
        while (System.nanoTime() < until && !stopped.getAsBoolean()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        synchronized (this) {
            long revision = seen.getAsLong() - RETAINED_REVISIONS;
            return revision <= asked || compact(revision);
        }
    }

    /** If the outcome of the last compaction is unknown, compacts once more, so that the compacted revision is known. */
    synchronized void finish() {
        if (asked > client.recorder().compacted()) {
            long last = asked + 1;
            Await.until("a compaction goes through", TIMEOUT, () -> {
                if (!compact(last)) {
                    client.failOver();
                }
                return client.recorder().compacted() == last;
            });
        }
        client.close();
    }

    private synchronized boolean compact(long revision) {
        asked = revision;
        CompactionRequest request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(random.nextBoolean())
                .build();
        return client.call(KVGrpc.getCompactMethod(), request).isKnown();
    }
}
