package io.actd.extensions.timetravel.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand.Range;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.extension.RevisionAtResponse;
import io.actd.protocol.mvcc.Event;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** The revisions of which one was current at a time, both inclusive. They are equal if the cluster knows which. */
record RevisionsAtTime(Instant time, long earliest, long latest) {
    private static final int MAX_OFFERED_CHANGES = 20;

    /** A member that names no latest revision leaves all later ones possible. */
    static RevisionsAtTime of(Instant time, RevisionAtResponse response) {
        long latest = response.getLatestRevision();
        if (latest == 0) {
            latest = response.getPrecisionMillis() == 0
                    ? response.getRevision()
                    : response.getHeader().getRevision();
        }
        return new RevisionsAtTime(time, response.getRevision(), latest);
    }

    boolean isExact() {
        return earliest == latest;
    }

    /**
     * Returns a revision at which some keys were exactly as they were at the time.
     *
     * @param excluded the prefixes of the keys in the ranges that do not matter
     * @param pages calls Changes
     * @throws CommandException with the revisions to choose from, if the keys differ between them
     */
    long exactFor(List<Range> ranges, List<ByteString> excluded, Function<ChangesRequest, ChangesResponse> pages) {
        if (isExact()) return earliest;
        var changes = new ArrayList<Event>();
        for (var range : ranges) {
            var request = ChangesRequest.newBuilder()
                    .setKey(range.key())
                    .setRangeEnd(range.end())
                    .addAllExcludePrefixes(excluded)
                    .setAfterRevision(earliest)
                    .setToRevision(latest)
                    .setKeysOnly(true)
                    .setLimit(MAX_OFFERED_CHANGES + 1);
            History.readPages(pages, request, change -> changes.add(change.getEvent()));
        }
        if (changes.isEmpty()) return earliest;
        changes.sort(Comparator.comparingLong(event -> event.getKv().getModRevision()));
        throw CommandException.error(offer(changes));
    }

    private String offer(List<Event> changes) {
        var text = new StringBuilder("the cluster has not recorded whether these changes came before or after "
                + PointInTime.exactText(time.toEpochMilli()) + ":\n");
        for (var event : changes.subList(0, Math.min(changes.size(), MAX_OFFERED_CHANGES))) {
            text.append("  revision " + event.getKv().getModRevision() + " " + event.getType() + " "
                    + GoText.quote(event.getKv().getKey()) + "\n");
        }
        if (changes.size() > MAX_OFFERED_CHANGES) {
            text.append("  ... \"actdctl changes PREFIX --from " + earliest + " --to " + latest + "\" lists all\n");
        }
        return text + "Nothing was changed. Instead of the time, pass a revision from " + earliest
                + ", which has none of them, to " + latest + ", which has all.\n"
                + "A continuous backup has the exact times: add --backup LOCATION.";
    }
}
