package io.actd.actors.watch;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ReadApi;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.statemachine.range.ResponseHeaders;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What watches use of their member. The store is looked up at each use, because an installed snapshot replaces it.
 *
 * @param store supplies the history, previous key-values and the store revision
 * @param headers builds headers with this member's IDs and term (spec H-1)
 * @param blocking runs the history reads
 */
public record WatchSource(
        Supplier<MvccStore> store, ResponseHeaders headers, Executor blocking, Clock clock, MemberMetrics metrics) {
    long revision() {
        return store.get().revision();
    }

    /** Reads from the store, and retries if the store was replaced during the read. */
    <T> T read(Function<MvccStore, T> read) {
        while (true) {
            var seen = store.get();
            try {
                return read.apply(seen);
            } catch (BackendClosedException e) {
                if (seen == store.get()) throw e;
            }
        }
    }

    public static WatchSource of(ReadApi member, MemberMetrics metrics) {
        return new WatchSource(
                () -> member.state().store(),
                member::header,
                member.blockingExecutor(),
                member.state().current().clock(),
                metrics);
    }
}
