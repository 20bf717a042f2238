package io.actd.persistence.mvcc.checkpoint;

import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.index.KeyIndex;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.space.RecordCount;
import java.util.List;

/**
 * What {@link StoreLoader} has found in a backend. The parts of a store start from it.
 *
 * @param lastRevision the main revision of the newest record
 * @param scheduledCompaction the revision of the last accepted compaction, or -1
 * @param finishedCompaction the revision of the last compaction that has deleted all its records, or -1
 * @param placeholderRevision the revision of the {@link RevisionRecords#retainPlaceholder retained placeholder}, or -1
 * @param compacted the records at or below {@code scheduledCompaction}
 * @param restored the records that the checkpoint has covered
 * @param segments the segments of the checkpoint that was used, or an empty list
 */
public record LoadedStore(
        BufferedBackend backend,
        Environment environment,
        KeyIndex index,
        long lastRevision,
        long scheduledCompaction,
        long finishedCompaction,
        long placeholderRevision,
        RecordCount all,
        RecordCount compacted,
        RecordCount restored,
        List<CheckpointFile.Segment> segments) {}
