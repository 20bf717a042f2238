package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.AsyncStore;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.stream.javadsl.Source;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Reads the events of many entities with one request, for the queries by tag and by slice.
 *
 * <p>The size of an event is unknown before it is read. But one request wrote all events of a revision, so together
 * they are no larger than the store's {@code --max-request-bytes}. A limit on the revisions of a read therefore bounds
 * its bytes.
 */
record EventLoader(AsyncStore store, JournalKeys keys, Serialization serialization) {
    /** With the store's default limits, a response has at most 12 MiB of events. */
    private static final int MAX_REVISIONS = 8;

    /** The store serves one read while the events of the other are deserialized. */
    private static final int PARALLEL_READS = 2;

    private static final long MAX_WAITING_BYTES = 1 << 20;
    private static final long POINTER_BYTES = 1 << 10;

    /**
     * Refers to events that one transaction wrote for one entity.
     *
     * @param origin a key of that transaction. Once it is deleted, the sequence numbers may belong to a new entity with
     *     the same ID.
     * @param writes the keys of the atomic writes
     * @param mayBePartlyDeleted false if only the last event of a write is needed, which is deleted together with the
     *     key
     */
    record Pointer(KeyValue origin, String id, Keys writes, boolean mayBePartlyDeleted) {
        private int ops() {
            return mayBePartlyDeleted ? 2 : 1;
        }

        /** Whether the origin is the atomic write itself, with its value. */
        private boolean isLoaded() {
            return origin.value().length() > 0 && origin.key().equals(writes.from());
        }
    }

    /** @param deletedTo the events up to this sequence number are deleted */
    record Loaded(Pointer pointer, List<KeyValue> writes, long deletedTo) {}

    /**
     * Keeps the order, and omits pointers whose origin is deleted. The pointers that arrive during a read share the
     * next ones.
     */
    Source<Loaded, NotUsed> load(Source<Pointer, NotUsed> pointers) {
        return pointers.batchWeighted(
                        MAX_WAITING_BYTES,
                        pointer -> POINTER_BYTES + pointer.origin.value().length(),
                        first -> new ArrayList<>(List.of(first)),
                        (waiting, next) -> {
                            waiting.add(next);
                            return waiting;
                        })
                .mapConcat(EventLoader::split)
                .mapAsync(PARALLEL_READS, this::read)
                .mapConcat(loaded -> loaded);
    }

    /** Splits pointers, which are in the order of their revisions, into those of each read. */
    static List<List<Pointer>> split(List<Pointer> pointers) {
        var reads = new ArrayList<List<Pointer>>();
        int start = 0;
        int revisions = 1;
        int ops = pointers.get(0).ops();
        for (int i = 1; i < pointers.size(); i++) {
            if (pointers.get(i).origin.modRevision()
                    != pointers.get(i - 1).origin.modRevision()) {
                revisions++;
            }
            ops += pointers.get(i).ops();
            if (revisions > MAX_REVISIONS || ops > EventBatch.MAX_OPS) {
                reads.add(pointers.subList(start, i));
                start = i;
                ops = pointers.get(i).ops();
                revisions = 1;
            }
        }
        reads.add(pointers.subList(start, pointers.size()));
        return reads;
    }

    CompletionStage<List<Loaded>> read(List<Pointer> pointers) {
        if (pointers.stream().allMatch(Pointer::isLoaded)) {
            return completedStage(pointers.stream()
                    .map(pointer -> new Loaded(pointer, List.of(pointer.origin), 0))
                    .toList());
        }
        var unchanged = new ArrayList<Condition>();
        var gets = new ArrayList<Op>();
        for (var pointer : pointers) {
            unchanged.add(Keys.key(pointer.origin.key()).hasModRevision(pointer.origin.modRevision()));
            gets.add(Op.get(pointer.writes));
            if (pointer.mayBePartlyDeleted) gets.add(Op.get(keys.deleted(pointer.id)));
        }
        return store.when(unchanged.toArray(Condition[]::new))
                .then(gets.toArray(Op[]::new))
                .commit()
                .thenCompose(
                        found -> found.succeeded() ? completedStage(results(pointers, found)) : readHalves(pointers));
    }

    private static List<Loaded> results(List<Pointer> pointers, Result.TxnResult found) {
        var loaded = new ArrayList<Loaded>();
        int position = 0;
        for (var pointer : pointers) {
            var writes = found.getResult(position++).keyValues();
            long deletedTo = pointer.mayBePartlyDeleted ? JournalKeys.sequence(found.getResult(position++)) : 0;
            loaded.add(new Loaded(pointer, writes, deletedTo));
        }
        return loaded;
    }

    /** Bisects pointers of which at least one has lost its origin. */
    private CompletionStage<List<Loaded>> readHalves(List<Pointer> pointers) {
        int size = pointers.size();
        if (size == 1) return completedStage(List.of());
        return read(pointers.subList(0, size / 2))
                .thenCombine(read(pointers.subList(size / 2, size)), (first, second) -> Stream.concat(
                                first.stream(), second.stream())
                        .toList());
    }

    /**
     * Deserializes the events that are not deleted. It throws what the serializer throws, which can be a checked
     * exception.
     */
    List<PersistentRepr> events(Loaded loaded) {
        var events = new ArrayList<PersistentRepr>();
        for (var stored : loaded.writes) {
            var write = serialization
                    .deserialize(stored.value().toByteArray(), AtomicWrite.class)
                    .get();
            for (var event : CollectionConverters.asJava(write.payload())) {
                if (event.sequenceNr() > loaded.deletedTo) events.add(event);
            }
        }
        return events;
    }
}
