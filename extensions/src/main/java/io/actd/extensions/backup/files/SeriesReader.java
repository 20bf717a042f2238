package io.actd.extensions.backup.files;

import com.google.protobuf.Message;
import io.actd.extensions.api.tool.PrivateKeys;
import io.actd.extensions.backup.LogPages;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads consecutive change files, and holds one record in memory. Not thread-safe. */
public final class SeriesReader implements AutoCloseable {
    private final Backup backup;
    private final List<ChangeFile> files;
    private int nextFile;
    private @Nullable ChangeReader file;
    private @Nullable ChangeRecord record;
    private @Nullable ReadLogResponse lastLogPage;
    private ReadLogResponse.@Nullable Entry lastEntry;
    private long recordsOfFile;
    private long highestIndex;
    private long revision;
    private long clusterId;

    /**
     * @param files consecutive files, at least one
     * @param before the revision after which missing changes are an error
     */
    public SeriesReader(Backup backup, List<ChangeFile> files, long before) {
        this.backup = backup;
        this.files = files;
        this.revision = Math.min(before, files.getFirst().firstRevision() - 1);
    }

    public SeriesReader(Backup backup, ChangeFile file) {
        this(backup, List.of(file), Long.MAX_VALUE);
    }

    /**
     * Reads the next record. Returns false after the last one.
     *
     * @throws IOException if a file is corrupt or missing
     */
    public boolean next() throws IOException {
        while (true) {
            var next = file == null ? null : file.next();
            if (next != null) {
                record = next;
                recordsOfFile++;
                if (next.message() instanceof ReadLogResponse page) onPage(page);
                if (next.message() instanceof WatchResponse events) onEvents(events);
                return true;
            }
            if (nextFile == files.size()) return false;
            close();
            var following = files.get(nextFile++);
            if (following.firstRevision() > revision + 1) {
                throw new IOException("changes from revision " + (revision + 1) + " to "
                        + (following.firstRevision() - 1) + " are missing: a file before " + following.path()
                        + " is lost");
            }
            recordsOfFile = 0;
            file = open(following);
        }
    }

    private ChangeReader open(ChangeFile listed) throws IOException {
        if (backup instanceof DecryptingBackup decrypting) return decrypting.read(listed);
        if (listed.isEncrypted()) throw PrivateKeys.required(backup.toString());
        return ChangeReader.open(listed.at(backup.fetch(listed.path())));
    }

    private void onPage(ReadLogResponse page) throws IOException {
        if (lastLogPage != null) requireNoGap(highestIndex, page);
        highestIndex = Math.max(highestIndex, LogPages.lastIndex(page)); // files may overlap
        revision = Math.max(revision, page.getAppliedRevision());
        clusterId = page.getHeader().getClusterId();
        lastLogPage = page;
        if (page.getEntriesCount() > 0) lastEntry = page.getEntriesList().getLast();
    }

    /** The last revision of a fragment continues in the next response. */
    private void onEvents(WatchResponse response) {
        clusterId = response.getHeader().getClusterId();
        if (response.getEventsCount() == 0) return;
        long last = response.getEventsList().getLast().getKv().getModRevision();
        revision = Math.max(revision, response.getFragment() ? last - 1 : last);
    }

    /** Throws if log entries are missing between this index and the page. */
    public static void requireNoGap(long index, ReadLogResponse page) throws IOException {
        if (page.getAfterIndex() > index) {
            throw new IOException("log entries " + (index + 1) + " to " + page.getAfterIndex() + " are missing");
        }
    }

    /** Returns the last page of the log that was read, or null. */
    public @Nullable ReadLogResponse lastLogPage() {
        return lastLogPage;
    }

    /**
     * Whether the last record shows that the backup had every entry when it was saved. An empty page does, unless it
     * only says where a file begins.
     */
    public boolean isUpToDate() {
        return recordsOfFile > 1 && message() instanceof ReadLogResponse page && page.getEntriesCount() == 0;
    }

    /** Returns the last log entry that was read, or null. */
    public ReadLogResponse.@Nullable Entry lastEntry() {
        return lastEntry;
    }

    /** Returns the message of the last record, or null if nothing was read. */
    public @Nullable Message message() {
        return record == null ? null : record.message();
    }

    /** Returns the time of the last record, in milliseconds since the epoch; 0 if nothing was read. */
    public long millis() {
        return record == null ? 0 : record.millis();
    }

    /** Returns the ID of the cluster that made the changes; 0 if nothing was read. */
    public long clusterId() {
        return clusterId;
    }

    /** Returns the highest revision that the records so far are known to include. They may include later ones too. */
    public long revision() {
        return revision;
    }

    @Override
    public void close() throws IOException {
        if (file != null) file.close();
    }
}
