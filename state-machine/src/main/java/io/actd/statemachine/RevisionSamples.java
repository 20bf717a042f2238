package io.actd.statemachine;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The revision of the store after some recent entries. For each power of two, it keeps the last entry whose index is an
 * odd multiple of it. Two members therefore have an index in common, even if one is thousands of entries behind the
 * other. Thread-safe.
 */
final class RevisionSamples {
    private static final int SAMPLES = 20;

    private record Sample(long index, long revision) {}

    private final AtomicReferenceArray<@Nullable Sample> samples = new AtomicReferenceArray<>(SAMPLES);

    void add(long index, long revision) {
        samples.setRelease(Math.min(Long.numberOfTrailingZeros(index), SAMPLES - 1), new Sample(index, revision));
    }

    SortedMap<Long, Long> byIndex() {
        var revisions = new TreeMap<Long, Long>();
        for (int i = 0; i < SAMPLES; i++) {
            var sample = samples.get(i);
            if (sample != null) revisions.put(sample.index, sample.revision);
        }
        return revisions;
    }
}
