package io.actd.extensions.standby;

import io.actd.persistence.environment.Environment;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.statemachine.restore.StoreReset;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Discards the copy of a standby that is seeded again, with a {@link StoreReset}. Blocking I/O. */
record StandbyReset(Path dataDir, Environment environment) {
    /** Returns the directory for the temporary files of a standby, which each start deletes. */
    static Path workDirectory(Path dataDir) {
        return dataDir.resolve("member").resolve("standby");
    }

    /**
     * Has the member restart and reset itself, once its flushed store is in the phase CLEARING. It waits for the peers
     * first, because they cannot learn the phase from a member of the new incarnation.
     */
    CompletionStage<?> requestAndReopen(Attempt attempt) {
        var api = attempt.member.api;
        long index = api.state().appliedIndex();
        return attempt.await(api.afterFlush())
                .thenCompose(flushed -> attempt.repeat(() -> attempt.sleep(StandbyTask.MIN_PAUSE)
                        .thenCompose(slept -> attempt.await(api.statuses()))
                        .thenApply(peers -> peers.stream()
                                .anyMatch(peer -> peer.getReachable() && peer.getAppliedIndex() < index))))
                .thenCompose(known -> {
                    StoreReset.request(environment, workDirectory(dataDir));
                    attempt.member.opened.reopen().accept("the standby is seeded again");
                    return new CompletableFuture<>(); // the task ends with the member
                });
    }

    void runIfRequested(StoreReset reset, Path walDir) {
        try {
            reset.runIfRequested(environment, workDirectory(dataDir), walDir, StandbyTable.BUCKET, (stored, kept) -> {
                var state = StandbyTable.parse(stored.apply(StandbyTable.STATE));
                if (state.getPhase() != Phase.CLEARING) throw new IOException("its phase is " + state.getPhase());
                kept.accept(StandbyTable.STATE, state.toByteArray());
                return state.getClearedIncarnation();
            });
        } catch (IOException e) {
            throw new UncheckedIOException("cannot discard the data of the standby", e);
        }
    }
}
