package io.actd.extensions.timetravel.tool;

import com.google.common.collect.AbstractIterator;
import io.actd.extensions.api.tool.ClientCommand.Range;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterates over the keys of several ranges at one revision, and holds one page of them in memory. */
final class KeyPages extends AbstractIterator<KeyValue> {
    /** A page ends soon after it has reached this size. */
    static final long PAGE_BYTES = 4 << 20;

    private static final long PAGE_KEYS = 1000;

    private final Function<RangeRequest, RangeResponse> store;
    private final Deque<Range> unread;
    private final long revision;
    private Iterator<KeyValue> page = Collections.emptyIterator();

    /**
     * @param store ends a response at {@link #PAGE_BYTES}, even before the limit of the request, and then sets
     *     {@code more}
     */
    KeyPages(Function<RangeRequest, RangeResponse> store, List<Range> ranges, long revision) {
        this.store = store;
        this.unread = new ArrayDeque<>(ranges);
        this.revision = revision;
    }

    @Override
    protected @Nullable KeyValue computeNext() {
        while (!page.hasNext()) {
            if (unread.isEmpty()) return endOfData();
            var range = unread.removeFirst();
            var response = store.apply(
                    range.get().setRevision(revision).setLimit(PAGE_KEYS).build());
            page = response.getKvsList().iterator();
            if (!response.getMore()) continue;
            var rest = KeyRange.of(range.key(), range.end())
                    .after(response.getKvsList().getLast().getKey());
            unread.addFirst(new Range(rest.key(), rest.end()));
        }
        return page.next();
    }
}
