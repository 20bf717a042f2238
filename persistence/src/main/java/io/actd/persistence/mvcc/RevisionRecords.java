package io.actd.persistence.mvcc;

import io.actd.persistence.backend.Bucket;
import io.actd.protocol.EtcdError;
import io.actd.protocol.mvcc.Event;
import java.io.IOException;
import java.util.Arrays;

/** The rows of revisions as a file holds them, for tools that open no store. */
public final class RevisionRecords {
    /** Takes a row. */
    @FunctionalInterface
    public interface BucketWriter {
        void put(Bucket bucket, byte[] key, byte[] value);
    }

    /** Tells all rows of bucket {@code key} in ascending order, as often as it is asked. */
    @FunctionalInterface
    public interface Source {
        void forEach(RecordConsumer records) throws IOException;
    }

    /** Takes a row of bucket {@code key}. */
    @FunctionalInterface
    public interface RecordConsumer {
        void accept(byte[] key, byte[] value);
    }

    private RevisionRecords() {}

    /** The revision of a row of bucket {@code key}. */
    public static long main(byte[] key) {
        return RevisionKeys.main(key);
    }

    public static boolean isTombstone(byte[] key) {
        return RevisionKeys.isTombstone(key);
    }

    /** The user's key; empty for the row of a revision without keys. */
    public static byte[] userKey(byte[] value) {
        return KeyValueDecoder.key(value);
    }

    /** Tells the row of a change, as the store that made it has it; {@code sub} is the change's place within its revision. */
    public static void encode(Event change, int sub, RecordConsumer records) {
        var kv = change.getKv();
        if (change.getType() == Event.EventType.PUT) {
            records.accept(RevisionKeys.put(kv.getModRevision(), sub), kv.toByteArray());
        } else {
            var tombstone = KeyValueDecoder.tombstone(kv.getKey().toByteArray());
            records.accept(RevisionKeys.tombstone(kv.getModRevision(), sub), tombstone);
        }
    }

    /** Raises a store to a revision without keys, and lets everything before it be compacted (spec FM-65, FM-68). */
    public static void bumpRevision(long revision, BucketWriter store) {
        store.put(Bucket.KEY, RevisionKeys.put(revision, 0), new byte[0]);
        store.put(Bucket.META, CompactionQueue.SCHEDULED, RevisionKeys.start(revision));
    }

    /**
     * The revision up to which the store is compacted, or is to be, if this row of bucket {@code meta} names it (spec FM-68);
     * else -1.
     */
    public static long compactedRevision(byte[] key, byte[] value) {
        boolean isCompactionKey =
                Arrays.equals(key, CompactionQueue.SCHEDULED) || Arrays.equals(key, CompactionQueue.FINISHED);
        return isCompactionKey ? RevisionKeys.main(value) : -1;
    }

    /**
     * As {@link MvccStore#hashKv}. Holds the keys, but no values.
     *
     * @param compactedRevision -1 if nothing ever was
     */
    public static MvccStore.HashResult hashKv(Source records, long compactedRevision, long atRevision)
            throws IOException {
        var loader = new StoreLoader(Runtime.getRuntime().maxMemory() / 8);
        records.forEach(loader::add);
        long current = Math.max(Math.max(1, loader.lastMain()), compactedRevision);
        long at = atRevision > 0 ? atRevision : current;
        if (at > current) return new MvccStore.HashResult(EtcdError.FUTURE_REVISION, 0, compactedRevision, at, current);
        if (at < compactedRevision)
            return new MvccStore.HashResult(EtcdError.COMPACTED, 0, compactedRevision, at, current);
        var hash = new HistoryHash(loader.index(), at, compactedRevision);
        records.forEach((key, value) -> {
            if (RevisionKeys.main(key) <= at) hash.add(key, value);
        });
        return new MvccStore.HashResult(null, hash.value(), compactedRevision, at, current);
    }
}
