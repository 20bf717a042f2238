package io.actd.persistence.mvcc.compaction;

import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.util.OptionalInt;

/**
 * Computes HashKV (spec FM-75) in steps, concurrently with reads and writes. The result does not depend on how far the
 * last compaction has come. Blocking I/O; not thread-safe.
 */
public final class IncrementalHash {
    private final Compactor compactor;
    private final long revision;
    private final long compactedRevision;
    private final ChecksumScan scan;

    IncrementalHash(Compactor compactor, long revision, long compactedRevision) {
        this.compactor = compactor;
        this.revision = revision;
        this.compactedRevision = compactedRevision;
        // Of the compacted records, etcd hashes those that are still current. If no key exists, it hashes all that are
        // left.
        long obsoleteAt = compactedRevision < 0 || compactor.hasNoKeyAt(revision) ? compactedRevision : revision;
        this.scan = new ChecksumScan(compactor, revision, obsoleteAt, compactedRevision);
    }

    /** Hashes for up to about 50 ms. Returns false if there is nothing more to do. */
    public boolean step() {
        return !isInvalidated() && scan.step(this::isHashed, () -> false);
    }

    private boolean isHashed(byte[] recordKey, int valueBytes, boolean obsolete) {
        if (RevisionKeys.main(recordKey) > compactedRevision) return true;
        return !obsolete
                && !RevisionKeys.isTombstone(recordKey)
                && !compactor.isObsoletePlaceholder(recordKey, valueBytes, revision);
    }

    /** Returns the hash, or empty if it is not finished or a compaction has invalidated it. */
    public OptionalInt value() {
        return scan.isFinished() && !isInvalidated() ? OptionalInt.of(scan.hash()) : OptionalInt.empty();
    }

    private boolean isInvalidated() {
        return compactor.compactedRevision() > compactedRevision;
    }
}
