package io.actd.cli.backup;

import com.google.protobuf.Message;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.statemachine.snapshot.AppliedLog;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads consecutive change files, holding one record in memory. Not thread-safe. */
public final class SeriesReader implements AutoCloseable {
    private final Backup backup;
    private final List<ChangeFile> files;
    private final RevisionTracker revisions;
    private int nextFile;
    private @Nullable ChangeReader file;
    private @Nullable ChangeRecord record;
    private @Nullable ReadLogResponse lastLogPage;
    private long highestIndex;
    private long clusterId;

    /**
     * @param files consecutive files, at least one
     * @param before the revision after which missing changes are an error
     */
    SeriesReader(Backup backup, List<ChangeFile> files, long before) {
        this.backup = backup;
        this.files = files;
        this.revisions = new RevisionTracker(Math.min(before, files.getFirst().firstRevision() - 1));
    }

    SeriesReader(Backup backup, ChangeFile file) {
        this(backup, List.of(file), Long.MAX_VALUE);
    }

    /** Reads the next record, and delivers its events to {@code changes}. Returns false after the last record. */
    public boolean next(RevisionTracker.EventConsumer changes) throws IOException {
        while (true) {
            var next = file == null ? null : file.next();
            if (next != null) {
                record = next;
                if (next.message() instanceof WatchResponse response) add(response, changes);
                if (next.message() instanceof ReadLogResponse page) {
                    if (lastLogPage != null) requireNoGap(highestIndex, page);
                    highestIndex = Math.max(highestIndex, AppliedLog.lastIndex(page)); // files may overlap
                    lastLogPage = page;
                }
                return true;
            }
            if (nextFile == files.size()) return false;
            close();
            var following = files.get(nextFile++);
            requireNoGapBefore(following);
            file = new ChangeReader(following.at(backup.fetch(following.path())));
        }
    }

    private void requireNoGapBefore(ChangeFile following) throws IOException {
        long missing = revisions.lastComplete() + 1;
        if (following.firstRevision() <= missing) return;
        throw new IOException("changes from revision " + missing + " to " + (following.firstRevision() - 1)
                + " are missing: a file before " + following.path() + " is lost");
    }

    /** Throws if log entries are missing between this index and the page. */
    public static void requireNoGap(long index, ReadLogResponse page) throws IOException {
        if (page.getAfterIndex() > index)
            throw new IOException("log entries " + (index + 1) + " to " + page.getAfterIndex() + " are missing");
    }

    /** The last page of the log that was read, or null. */
    public @Nullable ReadLogResponse lastLogPage() {
        return lastLogPage;
    }

    private void add(WatchResponse response, RevisionTracker.EventConsumer changes) throws IOException {
        clusterId = response.getHeader().getClusterId();
        try {
            revisions.add(response, changes);
        } catch (RevisionTracker.MissingRevisionException e) {
            throw new IOException(files.get(nextFile - 1).path() + ": " + e.getMessage(), e);
        }
    }

    /** The message of the last record. */
    public @Nullable Message message() {
        return record == null ? null : record.message();
    }

    /** Returns the time of the last record, in milliseconds since the epoch; 0 if nothing was read. */
    public long millis() {
        return record == null ? 0 : record.millis();
    }

    /** The id of the cluster that made the changes; 0 if nothing was read. */
    public long clusterId() {
        return clusterId;
    }

    /** Returns the tracker of the revisions read so far. */
    public RevisionTracker revisions() {
        return revisions;
    }

    @Override
    public void close() throws IOException {
        if (file != null) file.close();
    }
}
