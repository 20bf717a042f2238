package io.actd.extensions.timetravel.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand.Range;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The past of the keys, from the cluster or from a backup. A point in time that is null means the latest state. */
public sealed interface History extends AutoCloseable permits ClusterHistory, BackupHistory {
    /** The key-values of one revision in ascending order. They can be read until the history is closed. */
    record Keys(long revision, Iterator<KeyValue> keyValues) {}

    /**
     * Returns the keys of disjoint, ascending ranges. Fails if their state at that time is not known exactly.
     *
     * @param ignored the prefixes of the keys whose state need not be exact
     */
    Keys keys(@Nullable PointInTime at, List<Range> ranges, List<ByteString> ignored);

    /**
     * Passes the changes between two points to {@code action}, including those that may lie between them.
     *
     * @param request has the range, the filters, the order and a positive limit for all pages together
     * @param from null to begin with the oldest change that is available
     * @return if {@code from} is null, the revision up to which the changes are not available
     */
    long changes(ChangesRequest request, @Nullable PointInTime from, @Nullable PointInTime to, Consumer<Change> action);

    @Override
    void close();

    /** Reads pages up to the limit of the request, and returns the last one. */
    static ChangesResponse readPages(
            Function<ChangesRequest, ChangesResponse> pages, ChangesRequest.Builder request, Consumer<Change> action) {
        while (true) {
            var page = pages.apply(request.build());
            page.getChangesList().forEach(action);
            request.setLimit(request.getLimit() - page.getChangesCount());
            if (request.getLimit() <= 0 || page.getNextPageToken().isEmpty()) return page;
            if (request.getToRevision() == 0) {
                request.setToRevision(page.getHeader().getRevision());
            }
            request.setPageToken(page.getNextPageToken());
        }
    }
}
