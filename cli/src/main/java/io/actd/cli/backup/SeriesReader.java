package io.actd.cli.backup;

import com.google.protobuf.Message;
import io.actd.protocol.api.WatchResponse;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads files of changes one after another, with one record in memory. For one thread. */
public final class SeriesReader implements AutoCloseable {
    private final List<ChangeFile> files;
    private final RevisionTracker revisions;
    private int nextFile;
    private @Nullable ChangeReader file;
    private @Nullable ChangeRecord record;
    private long clusterId;

    /**
     * @param files that belong together, at least one
     * @param before a revision; it is an error if changes behind it are missing
     */
    SeriesReader(List<ChangeFile> files, long before) {
        this.files = files;
        this.revisions = new RevisionTracker(Math.min(before, files.getFirst().firstRevision() - 1));
    }

    SeriesReader(ChangeFile file) {
        this(List.of(file), Long.MAX_VALUE);
    }

    /** Reads the next record, and gives its changes to {@code changes}; false after the last record. */
    public boolean next(RevisionTracker.Changes changes) throws IOException {
        while (true) {
            var next = file == null ? null : file.next();
            if (next != null) {
                record = next;
                if (next.message() instanceof WatchResponse answer) add(answer, changes);
                return true;
            }
            if (nextFile == files.size()) return false;
            close();
            var following = files.get(nextFile++);
            requireNoGapBefore(following);
            file = new ChangeReader(following);
        }
    }

    private void requireNoGapBefore(ChangeFile following) throws IOException {
        long missing = revisions.whole() + 1;
        if (following.firstRevision() <= missing) return;
        throw new IOException("changes from revision " + missing + " to " + (following.firstRevision() - 1)
                + " are missing: a file before " + following.path() + " is lost");
    }

    private void add(WatchResponse answer, RevisionTracker.Changes changes) throws IOException {
        clusterId = answer.getHeader().getClusterId();
        try {
            revisions.add(answer, changes);
        } catch (RevisionTracker.Missing e) {
            throw new IOException(files.get(nextFile - 1).path() + ": " + e.getMessage(), e);
        }
    }

    /** The message of the last record. */
    public @Nullable Message message() {
        return record == null ? null : record.message();
    }

    /** The time of the last record, in milliseconds since 1970; 0 if nothing was read. */
    public long millis() {
        return record == null ? 0 : record.millis();
    }

    /** The id of the cluster that made the changes; 0 if nothing was read. */
    public long clusterId() {
        return clusterId;
    }

    public RevisionTracker revisions() {
        return revisions;
    }

    @Override
    public void close() throws IOException {
        if (file != null) file.close();
    }
}
