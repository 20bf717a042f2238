package io.actd.pekko.persistence;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.jspecify.annotations.Nullable;
import scala.Option;

/** Copies and verifies one entity. The target's highest sequence number tells where an interrupted copy continues. */
record EntityMigration(ActorSystem system, MigrationEndpoint source, MigrationEndpoint target, String id) {
    private static final int BATCH_EVENTS = 500;
    private static final int BATCH_BYTES = 1 << 20;

    /** A journal learns the highest sequence number of an entity without events when this is written and deleted. */
    private static final String PLACEHOLDER = "actd migration placeholder";

    /** A check of the data has failed, as opposed to a plugin. */
    static final class MismatchException extends IllegalStateException {
        MismatchException(String problem) {
            super(problem);
        }
    }

    /** Throws if the target has anything that an interrupted copy would not have left there. Writes nothing. */
    void checkTarget() {
        long copied = target.highest(id);
        if (copied > 0) {
            long highest = source.highest(id);
            check(copied <= highest, "the target ends at sequence number " + copied + ", but the source at " + highest);
            compareEvents(copied, sequence -> {});
        }
        if (target.sharesSnapshotsWith(source)) return;
        for (var copy = target.snapshot(id, Long.MAX_VALUE);
                copy != null;
                copy = target.snapshot(id, sequence(copy) - 1)) {
            var original = source.snapshot(id, sequence(copy));
            check(sequence(original) == sequence(copy), "only the target has snapshot " + sequence(copy));
            check(
                    original != null && same(original.snapshot(), copy.snapshot()),
                    "source and target differ at snapshot " + sequence(copy));
        }
    }

    /**
     * Returns the number of events that it has written.
     *
     * @param onVerified gets the sequence number of each event that both sides have
     */
    long copyEvents(LongFunction<Set<String>> tags, LongConsumer onVerified) {
        long highest = source.highest(id);
        long copied = target.highest(id);
        long written = append(copied, highest, tags);
        if (compareEvents(highest, onVerified) == 0 && highest > 0) {
            check(!source.hasEvents(id), "the source's read journal returns no events, but its journal has some");
            var placeholder = new EventEnvelope(Offset.noOffset(), id, highest, PLACEHOLDER, 0, Option.empty());
            if (copied < highest) target.append(id, copied, List.of(placeholder), sequence -> Set.of());
            target.deleteEvents(id, highest);
        }
        check(source.highest(id) == highest, "the source is still being written");
        check(target.highest(id) == highest, "the source's read journal does not return the last event, " + highest);
        return written;
    }

    private long append(long copied, long highest, LongFunction<Set<String>> tags) {
        var events = source.events(id, copied + 1, highest)
                .runWith(Sink.<EventEnvelope>queue().withAttributes(Attributes.inputBuffer(1, 1)), system);
        var batch = new ArrayList<EventEnvelope>();
        long stored = copied;
        long last = copied;
        long bytes = 0;
        long count = 0;
        try {
            for (var next = join(events.pull()); next.isPresent(); next = join(events.pull())) {
                var event = next.get();
                check(event.sequenceNr() > last, "an event adapter splits event " + last);
                boolean fits = event.sequenceNr() == last + 1 && batch.size() < BATCH_EVENTS && bytes < BATCH_BYTES;
                if (!fits && !batch.isEmpty()) {
                    target.append(id, stored, batch, tags);
                    batch.clear();
                    stored = last;
                    bytes = 0;
                }
                batch.add(event);
                last = event.sequenceNr();
                bytes += serialize(event.event()).length;
                count++;
            }
        } finally {
            events.cancel();
        }
        if (!batch.isEmpty()) target.append(id, stored, batch, tags);
        return count;
    }

    /** Returns the number of events up to a sequence number, and throws unless both sides have the same ones. */
    private long compareEvents(long to, LongConsumer onVerified) {
        if (to == 0) return 0;
        var none = new EventEnvelope(Offset.noOffset(), id, Long.MAX_VALUE, PLACEHOLDER, 0, Option.empty());
        var copies = target.events(id, 1, to).filterNot(copy -> PLACEHOLDER.equals(copy.event()));
        return join(source.events(id, 1, to)
                .zipAll(copies, none, none)
                .runFold(
                        0L,
                        (count, pair) -> {
                            EventEnvelope original = pair.first();
                            EventEnvelope copy = pair.second();
                            check(
                                    original.sequenceNr() == copy.sequenceNr() && same(original.event(), copy.event()),
                                    "source and target differ at event "
                                            + Math.min(original.sequenceNr(), copy.sequenceNr()));
                            onVerified.accept(copy.sequenceNr());
                            return count + 1;
                        },
                        system));
    }

    /** Returns the number of snapshots that it has written. */
    long copySnapshots() {
        long written = 0;
        for (long to = Long.MAX_VALUE; ; ) {
            var original = source.snapshot(id, to);
            var copy = target.snapshot(id, to);
            long sequence = sequence(original);
            if (original == null) return written;
            if (sequence(copy) < sequence) {
                target.save(id, original);
                copy = target.snapshot(id, to);
                written++;
            }
            check(
                    copy != null && sequence(copy) == sequence && same(original.snapshot(), copy.snapshot()),
                    "source and target differ at snapshot " + sequence);
            to = sequence - 1;
        }
    }

    private static long sequence(@Nullable SelectedSnapshot snapshot) {
        return snapshot == null ? -1 : snapshot.metadata().sequenceNr();
    }

    private boolean same(Object original, Object copy) {
        return same(original, copy, this::serialize);
    }

    /** Not every class implements {@code equals}, and not every serializer is deterministic. */
    static boolean same(Object original, Object copy, Function<Object, byte[]> serialize) {
        return original.equals(copy)
                || (original.getClass() == copy.getClass()
                        && Arrays.equals(serialize.apply(original), serialize.apply(copy)));
    }

    private byte[] serialize(Object object) {
        return SerializationExtension.get(system)
                .serialize(source.storedForm(object))
                .get();
    }

    static void check(boolean condition, String problem) {
        if (!condition) throw new MismatchException(problem);
    }

    static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
