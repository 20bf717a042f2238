package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.read.HistoryReader;
import io.actd.persistence.mvcc.read.HistoryReader.Span;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.protocol.EtcdError;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Past events of a store, put together from pages. {@code error} is null unless they are compacted. */
public record HistoryResult(@Nullable EtcdError error, List<RevisionEvents> revisions, long nextRevision) {
    /** Reads at most {@code maxRevisions} of the revisions {@code from..to}, and checks the bound of each page. */
    public static HistoryResult read(
            MvccStore store, long from, long to, Predicate<ByteString> keys, int maxRevisions, long pageBytes) {
        var reader = store.reader().history(from, false);
        var span = Span.of(from, Math.min(Math.min(to, store.revision()), from + maxRevisions - 1));
        var changes = new ArrayList<HistoryReader.Change>();
        try {
            while (!span.isEmpty()) {
                var page = reader.read(
                        span, event -> keys.test(event.getKv().getKey()) ? event.getSerializedSize() : 0, pageBytes);
                long bytes = page.changes().stream()
                        .mapToLong(HistoryReader.Change::bytes)
                        .sum();
                assertTrue(bytes <= pageBytes || page.changes().size() == 1);
                changes.addAll(page.changes());
                span = page.rest();
            }
        } catch (ReadCompactedException e) {
            return new HistoryResult(EtcdError.COMPACTED, List.of(), from);
        }
        return new HistoryResult(
                null,
                new HistoryReader.Page(changes, span).revisions(),
                span.from().main());
    }
}
