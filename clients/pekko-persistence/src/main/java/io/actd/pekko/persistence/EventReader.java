package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import scala.jdk.javaapi.CollectionConverters;

/** Reads the events of a persistence ID, for recovery and for queries. Deleted events are left out. */
record EventReader(AsyncStore store, JournalKeys keys, Serialization serialization) {
    private static final int FIRST_PAGE_WRITES = 100;
    private static final int MAX_PAGE_WRITES = 500;

    /** Later pages aim at this size, on the assumption that the writes are as large as those of the page before. */
    private static final int PAGE_BYTES = 1 << 20;

    /**
     * A range of sequence numbers; both bounds are inclusive.
     *
     * @param pageWrites how many atomic writes to read at once
     */
    record Range(long from, long to, long pageWrites) {
        static final Range EMPTY = new Range(1, 0);

        Range(long from, long to) {
            this(from, to, FIRST_PAGE_WRITES);
        }

        boolean isEmpty() {
            return from > to;
        }
    }

    /**
     * @param rest what remains to be read
     * @param highest the entity's highest sequence number when the page was read; empty if it had none
     */
    record Page(List<PersistentRepr> events, Range rest, Optional<KeyValue> highest) {}

    /** Reads the highest sequence number; empty if the entity has none. */
    CompletionStage<Optional<Long>> highest(String id) {
        return store.get(Op.get(keys.highest(id)))
                .thenApply(found -> found.first().map(JournalKeys::sequence).filter(highest -> highest > 0));
    }

    /** Reads the first events of a range. The page is empty and the last if a condition fails. */
    CompletionStage<Page> page(String id, Range range, Condition... conditions) {
        // A write's key ends in its last sequence number, which may lie beyond the range. Each write has an event.
        long from = Math.max(1, range.from);
        long limit = Math.max(1, Math.min(range.to - from + 1, range.pageWrites));
        var writes = Op.get(keys.events(id).between(from, Long.MAX_VALUE));
        return toPage(range, SizeLimits.readPage(limit, count -> read(id, writes.limit(count), conditions)));
    }

    private Transaction<CompletionStage<Result.TxnResult>> read(String id, Op.Get getWrites, Condition... conditions) {
        return store.when(conditions).then(Op.get(keys.deleted(id)), getWrites, Op.get(keys.highest(id)));
    }

    private CompletionStage<Page> toPage(Range range, CompletionStage<Result.TxnResult> response) {
        return response.thenApply(found -> {
            if (!found.succeeded()) return new Page(List.of(), Range.EMPTY, Optional.empty());
            long from = Math.max(range.from, JournalKeys.sequence(found.getResult(0)) + 1);
            var writes = found.getResult(1);
            var events = new ArrayList<PersistentRepr>();
            long next = from;
            long bytes = 1;
            for (var stored : writes.keyValues()) {
                var write = serialization
                        .deserialize(stored.value().toByteArray(), AtomicWrite.class)
                        .get();
                for (var event : CollectionConverters.asJava(write.payload())) {
                    if (event.sequenceNr() >= from && event.sequenceNr() <= range.to) events.add(event);
                }
                bytes += stored.value().length();
                next = write.highestSequenceNr() + 1;
                if (next > range.to) break;
            }
            long pageWrites = Math.min(
                    MAX_PAGE_WRITES, PAGE_BYTES * (long) writes.keyValues().size() / bytes);
            var rest = writes.hasMore() ? new Range(next, range.to, pageWrites) : Range.EMPTY;
            return new Page(events, rest, found.getResult(2).first());
        });
    }
}
