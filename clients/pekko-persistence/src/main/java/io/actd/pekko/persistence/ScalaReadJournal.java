package io.actd.pekko.persistence;

import java.time.Instant;
import java.util.List;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.scaladsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.scaladsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.scaladsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.scaladsl.EventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.scaladsl.EventsByTagQuery;
import org.apache.pekko.persistence.query.scaladsl.PagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.scaladsl.PersistenceIdsQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.CurrentEventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.EventTimestampQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.EventsBySliceQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.LoadEventQuery;
import org.apache.pekko.stream.scaladsl.Source;
import scala.Option;
import scala.collection.immutable.Range;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * {@link ActdReadJournal} for Scala: {@code PersistenceQuery(system).readJournalFor[ScalaReadJournal]("actd.query")}.
 */
public class ScalaReadJournal
        implements PersistenceIdsQuery,
                EventsByTagQuery,
                EventsByPersistenceIdQuery,
                CurrentPersistenceIdsQuery,
                PagedPersistenceIdsQuery,
                CurrentEventsByTagQuery,
                CurrentEventsByPersistenceIdQuery,
                EventsBySliceQuery,
                CurrentEventsBySliceQuery,
                EventTimestampQuery,
                LoadEventQuery {
    private final ActdReadJournal journal;

    ScalaReadJournal(ActdReadJournal journal) {
        this.journal = journal;
    }

    @Override
    public Source<String, NotUsed> currentPersistenceIds() {
        return journal.currentPersistenceIds().asScala();
    }

    @Override
    public Source<String, NotUsed> currentPersistenceIds(Option<String> afterId, long limit) {
        return journal.currentPersistenceIds(OptionConverters.toJava(afterId), limit)
                .asScala();
    }

    @Override
    public Source<String, NotUsed> persistenceIds() {
        return journal.persistenceIds().asScala();
    }

    /**
     * {@link ActdReadJournal#currentLastSequenceNumberByPersistenceId}. The value is a {@code Long}. To get that type
     * in Scala, ask for the journal as a {@code CurrentLastSequenceNumberByPersistenceIdQuery}, which requires Pekko
     * 1.2.
     */
    public Future<Option<Object>> currentLastSequenceNumberByPersistenceId(String id) {
        return FutureConverters.asScala(journal.currentLastSequenceNumberByPersistenceId(id)
                .thenApply(last -> Option.<Object>apply(last.orElse(null))));
    }

    @Override
    public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(String id, long from, long to) {
        return journal.currentEventsByPersistenceId(id, from, to).asScala();
    }

    @Override
    public Source<EventEnvelope, NotUsed> eventsByPersistenceId(String id, long from, long to) {
        return journal.eventsByPersistenceId(id, from, to).asScala();
    }

    @Override
    public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
        return journal.currentEventsByTag(tag, offset).asScala();
    }

    @Override
    public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
        return journal.eventsByTag(tag, offset).asScala();
    }

    @Override
    public <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> currentEventsBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return journal.<E>currentEventsBySlices(entityType, minSlice, maxSlice, offset)
                .asScala();
    }

    @Override
    public <E> Source<org.apache.pekko.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return journal.<E>eventsBySlices(entityType, minSlice, maxSlice, offset).asScala();
    }

    @Override
    public int sliceForPersistenceId(String id) {
        return journal.sliceForPersistenceId(id);
    }

    @Override
    public Seq<Range> sliceRanges(int numberOfRanges) {
        return toScala(journal.sliceRanges(numberOfRanges));
    }

    static Seq<Range> toScala(List<Pair<Integer, Integer>> sliceRanges) {
        var ranges = sliceRanges.stream()
                .<Range>map(range -> new Range.Inclusive(range.first(), range.second(), 1))
                .toList();
        return CollectionConverters.asScala(ranges).toList();
    }

    @Override
    public Future<Option<Instant>> timestampOf(String id, long sequenceNr) {
        return FutureConverters.asScala(
                journal.timestampOf(id, sequenceNr).thenApply(time -> OptionConverters.toScala(time)));
    }

    @Override
    public <E> Future<org.apache.pekko.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
            String id, long sequenceNr) {
        return FutureConverters.asScala(journal.<E>loadEnvelope(id, sequenceNr));
    }
}
