package io.actd.pekko.persistence;

import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.scaladsl.DurableStateStorePagedPersistenceIdsQuery;
import org.apache.pekko.persistence.query.scaladsl.DurableStateStoreQuery;
import org.apache.pekko.persistence.query.typed.scaladsl.DurableStateStoreBySliceQuery;
import org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.scaladsl.GetObjectResult;
import org.apache.pekko.stream.scaladsl.Source;
import scala.Option;
import scala.collection.immutable.Range;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * {@link StateStore} with Pekko's interface for Scala. {@code DurableStateBehavior} uses it also for actors in Java.
 */
record ScalaStateStore(StateStore store)
        implements DurableStateUpdateStore<Object>,
                DurableStateStoreQuery<Object>,
                DurableStateStoreBySliceQuery<Object>,
                DurableStateStorePagedPersistenceIdsQuery<Object> {
    @Override
    public Future<GetObjectResult<Object>> getObject(String id) {
        return FutureConverters.asScala(store.getObject(id).thenApply(found -> found.toScala()));
    }

    @Override
    public Future<Done> upsertObject(String id, long revision, Object value, String tag) {
        return FutureConverters.asScala(store.upsertObject(id, revision, value, tag));
    }

    @Override
    public Future<Done> deleteObject(String id, long revision) {
        return FutureConverters.asScala(store.deleteObject(id, revision));
    }

    @Override
    @Deprecated
    public Future<Done> deleteObject(String id) {
        return FutureConverters.asScala(store.deleteObject(id));
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
        return store.currentChanges(tag, offset).asScala();
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
        return store.changes(tag, offset).asScala();
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return store.currentChangesBySlices(entityType, minSlice, maxSlice, offset)
                .asScala();
    }

    @Override
    public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
            String entityType, int minSlice, int maxSlice, Offset offset) {
        return store.changesBySlices(entityType, minSlice, maxSlice, offset).asScala();
    }

    @Override
    public int sliceForPersistenceId(String id) {
        return store.sliceForPersistenceId(id);
    }

    @Override
    public Seq<Range> sliceRanges(int numberOfRanges) {
        return ScalaReadJournal.toScala(store.sliceRanges(numberOfRanges));
    }

    @Override
    public Source<String, NotUsed> currentPersistenceIds(Option<String> afterId, long limit) {
        return store.currentPersistenceIds(OptionConverters.toJava(afterId), limit)
                .asScala();
    }
}
