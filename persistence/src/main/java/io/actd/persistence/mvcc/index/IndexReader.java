package io.actd.persistence.mvcc.index;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Answers questions from the {@link KeyIndex} alone, without I/O. The index may include a write in progress and a part
 * of a compaction, so a caller on another thread than the writer's must confirm an answer with a validated read.
 * Thread-safe.
 */
public final class IndexReader {
    private final KeyIndex index;

    public IndexReader(KeyIndex index) {
        this.index = index;
    }

    /**
     * Returns a view of the keys of a range in the latest index, with their changes. What is read from it is not
     * validated.
     */
    public KeySlice keys(KeyRange range) {
        return index.slice(range);
    }

    /** Returns the changes of a key in the latest index, which includes a write in progress; null if it has none. */
    public @Nullable KeyHistory historyOf(ByteString key) {
        return index.get(key.toByteArray());
    }

    /** Returns the length of a key plus that of its value in the latest index, or 0 if the key is absent. */
    public int liveBytes(ByteString key) {
        var history = historyOf(key);
        return history == null ? 0 : history.liveBytes;
    }

    /** Returns the mod revision of a key as of a revision, or 0 if the key is absent. */
    public long modRevisionAt(ByteString key, long atRevision) {
        var history = index.get(key.toByteArray());
        int at = history == null ? -1 : history.find(atRevision);
        return history == null || at < 0 || history.isTombstone(at) ? 0 : history.main(at);
    }

    /** Counts the keys that a pass over a range visits, including deleted ones, up to {@code limit}. */
    public int indexedKeys(KeyRange range, int limit) {
        int count = 0;
        for (var keys = index.slice(range).ascending(); count < limit && keys.next(); ) count++;
        return count;
    }

    /** Returns the live key in the range with the smallest create revision, or null if there is none. */
    public @Nullable ByteString firstCreatedKey(KeyRange range) {
        var first = index.slice(range).firstCreatedKey();
        return first == null ? null : ByteString.copyFrom(first);
    }

    /** Like {@link #firstCreatedKey}, for the greatest create revision below {@code before}. */
    public @Nullable ByteString lastCreatedKey(KeyRange range, long before) {
        var last = index.slice(range).lastCreatedKey(before);
        return last == null ? null : ByteString.copyFrom(last);
    }

    /**
     * Returns the keys that these records of bucket {@code key} belong to, in ascending order. It may visit the whole
     * index, but reads no record.
     */
    public List<ByteString> keysOf(Collection<byte[]> recordKeys) {
        var wanted = recordKeys.stream().map(ReadRevision::before).collect(Collectors.toSet());
        var revisions = recordKeys.stream().mapToLong(RevisionKeys::main).summaryStatistics();
        var found = new LinkedHashSet<ByteString>();
        for (var keys = index.all().ascendingChangedAfter(revisions.getMin() - 1); keys.next(); ) {
            var history = keys.history();
            for (int at = history.find(revisions.getMax()); at >= 0 && history.main(at) >= revisions.getMin(); at--) {
                if (wanted.contains(new ReadRevision(history.main(at), history.sub(at)))) {
                    found.add(ByteString.copyFrom(keys.key()));
                }
            }
        }
        return List.copyOf(found);
    }
}
