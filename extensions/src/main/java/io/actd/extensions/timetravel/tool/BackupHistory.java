package io.actd.extensions.timetravel.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.ClientCommand.Range;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.api.tool.PrivateKeys;
import io.actd.extensions.backup.files.Backup;
import io.actd.extensions.backup.files.RestorePoint;
import io.actd.extensions.backup.tool.BackupState;
import io.actd.extensions.timetravel.Changes;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.range.DeferredResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The history in a continuous backup. It runs the queries of a member on a {@link BackupState}, of which it has at most
 * one at a time, and keeps their results in temporary files. Not thread-safe.
 */
public final class BackupHistory implements History {
    private final Backup backup;
    private final @Nullable String series;
    private final List<MessageFile<KeyValue>> results = new ArrayList<>();

    private interface Read<T> {
        T run() throws IOException;
    }

    /**
     * @param series the only series to read; null for all
     * @param keys null for a plain backup
     */
    public BackupHistory(String location, @Nullable String series, @Nullable PrivateKeys keys) {
        this.backup = reading(() -> Backup.open(location, keys, ClientCommand::printError));
        this.series = series;
    }

    /** Returns the ID of the cluster as {@link Backup#cluster} does. */
    String cluster() {
        return reading(backup::cluster);
    }

    /** Finds a point without restoring it. */
    public RestorePoint find(@Nullable PointInTime at) {
        return reading(() -> RestorePoint.of(backup, at, series));
    }

    /** Returns the response that the cluster would have given at a point. */
    public RangeResponse range(RestorePoint at, RangeRequest request) {
        return reading(() -> {
            try (var state = new BackupState(at)) {
                return range(state, request);
            }
        });
    }

    private static RangeResponse range(BackupState restored, RangeRequest request) {
        return restored.read(state -> (RangeResponse)
                DeferredResponse.ofRange(state.store(), request, state::header).readAll());
    }

    private static RangeResponse page(BackupState restored, RangeRequest request) {
        var keys = KeyRange.of(request.getKey(), request.getRangeEnd());
        long count = restored.read(state ->
                state.store().countFitting(keys, request.getRevision(), request.getLimit(), KeyPages.PAGE_BYTES));
        return range(restored, request.toBuilder().setLimit(Math.max(1, count)).build());
    }

    @Override
    public Keys keys(@Nullable PointInTime at, List<Range> ranges, List<ByteString> ignored) {
        var point = find(at);
        var file = new MessageFile<>(KeyValue.parser());
        results.add(file);
        return reading(() -> {
            try (var state = new BackupState(point)) {
                new KeyPages(request -> page(state, request), ranges, state.revision()).forEachRemaining(file::add);
                return new Keys(state.revision(), file.iterator(false));
            }
        });
    }

    /**
     * A log can only be replayed forwards. To list the newest changes first, this replays the log from one snapshot to
     * the next, and begins with the last snapshot. A small limit therefore needs only the end of a long backup.
     */
    @Override
    public long changes(
            ChangesRequest request, @Nullable PointInTime from, @Nullable PointInTime to, Consumer<Change> action) {
        var end = find(to);
        var start = from == null ? end.startOfChanges() : find(from);
        requireUnbroken(start, end);
        for (long left = request.getLimit(); left > 0; ) {
            boolean lastPart = !request.getNewestFirst() || end.snapshot().revision() <= start.revision();
            var partStart = lastPart ? start : end.snapshotPoint();
            left -= listChanges(request.toBuilder().setLimit(left).build(), partStart, end, action);
            if (lastPart) break;
            end = partStart.fromEarlierSnapshot();
        }
        return start.revision();
    }

    private void requireUnbroken(RestorePoint start, RestorePoint end) {
        int order = start.series().name().compareTo(end.series().name());
        if (order > 0 || (order == 0 && start.revision() > end.revision())) {
            throw CommandException.error("the period ends before it begins");
        }
        if (order < 0 || (start.revision() < end.revision() && !start.series().hasChangesSince(start.snapshot()))) {
            throw CommandException.error("the backup lacks some changes of that period: \"backup list " + backup
                    + "\" shows the periods for which it has every change");
        }
    }

    /** Replays the log between two points, and returns the number of changes that it has passed to {@code action}. */
    private long listChanges(ChangesRequest request, RestorePoint start, RestorePoint end, Consumer<Change> action) {
        if (end.time() == null && start.revision() == end.revision()) return 0;
        long needed = request.getNewestFirst() ? Long.MAX_VALUE : request.getLimit();
        var ascending = request.toBuilder().setNewestFirst(false);
        return reading(() -> {
            try (var file = new MessageFile<>(Change.parser())) {
                try (var restored = new BackupState(start)) {
                    restored.advanceTo(end, afterRevision -> {
                        History.readPages(
                                page -> restored.read(new Changes(page)::page),
                                ascending
                                        .clone()
                                        .setAfterRevision(afterRevision)
                                        .setLimit(needed - file.size()),
                                file::add);
                        return file.size() < needed;
                    });
                }
                long count = Math.min(file.size(), request.getLimit());
                var changes = file.iterator(request.getNewestFirst());
                for (long i = 0; i < count; i++) action.accept(changes.next());
                return count;
            }
        });
    }

    private static <T> T reading(Read<T> read) {
        try {
            return read.run();
        } catch (IOException e) {
            throw CommandException.error(CommandRunner.reason(e));
        }
    }

    @Override
    public void close() {
        try (backup) {
            results.forEach(MessageFile::close);
        } catch (IOException e) {
            throw CommandException.error(CommandRunner.reason(e));
        }
    }
}
