package io.actd.extensions.timetravel;

import com.google.common.collect.Iterables;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.revision.WriteListener;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers where the history that is not compacted has many deletes, so that nobody has to scan it for them. It sees
 * each change once, when it is written or loaded, and needs constant memory.
 *
 * <p>A script may delete a folder in many requests. So a revision continues the previous run of deletes if its keys are
 * in the same folder, and no key was put there meanwhile. A folder is a prefix that ends with a slash. A run can grow
 * from one subfolder to its parent.
 *
 * <p>A revision that deletes only keys of one Pekko entity is the routine clean-up of an application, and does not
 * count.
 *
 * <p>Only the writer thread may report changes. Any thread may call {@link #runs}.
 */
final class MassDeletes implements WriteListener {
    private static final int MIN_KEYS = 100;
    private static final int MAX_RUNS = 16;
    private static final int MAX_SAMPLES = 32;
    private static final int MAX_KEY_BYTES = 1024;

    /**
     * Deletes in the revisions {@code (afterRevision, lastRevision]}.
     *
     * @param prefix common to all deleted keys
     * @param sampleKeys up to 32 of the deleted keys, from the first on. Like the prefix and {@code lastKey}, they are
     *     truncated to 1 KiB
     */
    record Run(
            long afterRevision,
            long lastRevision,
            long keys,
            ByteString prefix,
            List<ByteString> sampleKeys,
            ByteString lastKey) {
        /** Returns the prefix up to its last slash; empty if it has none. */
        ByteString folder() {
            int length = prefix.size();
            while (length > 0 && prefix.byteAt(length - 1) != '/') length--;
            return prefix.substring(0, length);
        }

        private Run plus(Run later) {
            int length = later.prefix.startsWith(prefix) ? prefix.size() : 0;
            int limit = Math.min(prefix.size(), later.prefix.size());
            while (length < limit && prefix.byteAt(length) == later.prefix.byteAt(length)) length++;
            // One more sample whenever the number of keys has doubled.
            boolean doubled = Long.highestOneBit(keys + later.keys) > keys;
            var samples = doubled
                    ? Stream.concat(sampleKeys.stream(), Stream.of(later.lastKey))
                            .limit(MAX_SAMPLES)
                            .toList()
                    : sampleKeys;
            return new Run(
                    afterRevision,
                    later.lastRevision,
                    keys + later.keys,
                    prefix.substring(0, length),
                    samples,
                    later.lastKey);
        }
    }

    private long compactedRevision;

    /** The deletes of the revision that is being written. */
    private @Nullable Run uncommitted;

    /** The Pekko entity that has all keys of {@link #uncommitted}; null if there is none. */
    private @Nullable String soleEntity;

    /** The run that the next revision may continue. A put into {@link #openFolder} ends it. */
    private @Nullable Run open;

    private ByteString openFolder = ByteString.EMPTY;
    private volatile List<Run> runs = List.of();

    /** Returns up to 16 runs of at least 100 keys, oldest first. If there were more, small and old ones are omitted. */
    List<Run> runs() {
        return runs;
    }

    @Override
    public void onPut(ByteString key, int valueBytes) {
        if (open != null && key.startsWith(openFolder)) open = null;
    }

    /**
     * Counts a deleted key toward the run of the current write. No undo restores the keys of a lease that has ended, so
     * they do not count.
     */
    @Override
    public void onDelete(ByteString key, long revision, boolean leaseEnded) {
        if (leaseEnded || revision <= compactedRevision) return;
        var kept = key.size() <= MAX_KEY_BYTES
                ? key
                : ByteString.copyFrom(key.substring(0, MAX_KEY_BYTES).toByteArray());
        if (uncommitted == null || soleEntity != null) {
            var entity = PekkoKeys.entityOf(kept.toString(StandardCharsets.ISO_8859_1));
            soleEntity = uncommitted == null || Objects.equals(entity, soleEntity) ? entity : null;
        }
        var single = new Run(revision - 1, revision, 1, kept, List.of(kept), kept);
        uncommitted = uncommitted == null ? single : uncommitted.plus(single);
    }

    @Override
    public void onCommit() {
        var run = uncommitted;
        if (run == null) return;
        uncommitted = null;
        if (soleEntity != null) return;
        if (open != null && continues(open, run)) run = open.plus(run);
        openFolder = run.folder();
        open = openFolder.isEmpty() ? null : run;
        if (run.keys >= MIN_KEYS) publish(run);
    }

    private boolean continues(Run earlier, Run later) {
        // A much larger delete starts its own run, because its undo should not bring back the keys of an earlier one.
        if (later.keys > 2 * earlier.keys) return false;
        if (later.prefix.startsWith(openFolder)) return true;
        // A few keys beside a large delete must not widen the prefix of its undo.
        boolean comparable = earlier.keys < MIN_KEYS || later.keys >= MIN_KEYS;
        return comparable && earlier.plus(later).folder().size() > 1;
    }

    private void publish(Run run) {
        var all = new ArrayList<>(runs);
        all.removeIf(earlier -> earlier.afterRevision == run.afterRevision);
        if (all.size() == MAX_RUNS) {
            all.remove(Collections.min(all.subList(0, MAX_RUNS / 2), Comparator.comparingLong(Run::keys)));
        }
        all.add(run);
        runs = List.copyOf(all);
    }

    /**
     * Encodes the runs that have ended by this revision. A run that is still growing is left out. After a restart, only
     * its later deletes are known.
     */
    @Override
    public byte[] save(long revision) {
        var out = ByteStreams.newDataOutput();
        for (var run : runs) {
            if (run.lastRevision > revision) continue;
            out.writeLong(run.afterRevision);
            out.writeLong(run.lastRevision);
            out.writeLong(run.keys);
            out.writeInt(2 + run.sampleKeys.size());
            for (var key : Iterables.concat(List.of(run.prefix, run.lastKey), run.sampleKeys)) {
                out.writeInt(key.size());
                out.write(key.toByteArray());
            }
        }
        return out.toByteArray();
    }

    @Override
    public void restore(byte[] saved) {
        for (var in = ByteBuffer.wrap(saved); in.hasRemaining(); ) {
            long afterRevision = in.getLong();
            long lastRevision = in.getLong();
            long count = in.getLong();
            var keys = new ArrayList<ByteString>();
            for (int left = in.getInt(); left > 0; left--) keys.add(ByteString.copyFrom(in, in.getInt()));
            publish(new Run(
                    afterRevision, lastRevision, count, keys.get(0), keys.subList(2, keys.size()), keys.get(1)));
        }
    }

    @Override
    public void onCompacted(long revision) {
        compactedRevision = revision;
        if (open != null && open.afterRevision < revision) open = null;
        runs = runs.stream().filter(run -> run.afterRevision >= revision).toList();
    }
}
