package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceTransport;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.revision.RevisionRecord;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.api.WatchResponse;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the revisions of the source in passes, each of which begins at the last copied revision.
 *
 * <p>etcd sends a watch that is behind 1 000 revisions a round. In each round it decodes all later revisions too, and
 * blocks its writes meanwhile. One watch would therefore cost it time in the square of the backlog. A pass reads:
 *
 * <ul>
 *   <li>one endless watch, if the standby is up to date. The pass ends when the standby falls behind.
 *   <li>the first response of many watches, which begin about 1 000 revisions apart. One round serves them all.
 *   <li>a snapshot, if even one round would block the source for long, or if its revision has jumped. No watch reports
 *       a jump.
 * </ul>
 *
 * <p>The instance outlives its attempts. It is confined to their actor, apart from {@link #isResumed}.
 */
final class Replicator {
    private static final Logger log = LoggerFactory.getLogger(Replicator.class);

    /** The revisions that one response of etcd adds. It has 1 000, of which the first repeats the previous last. */
    private static final int STRIDE = 999;

    private static final int MAX_WATCHES = 64;

    /** The lag in revisions at which the endless watch is given up. */
    private static final int MAX_LAG = 3 * STRIDE;

    /** A snapshot is taken for a backlog that exceeds both this and {@link #MIN_SNAPSHOT_SHARE} of the store. */
    private static final long MIN_SNAPSHOT_BACKLOG_BYTES = 64 << 20;

    private static final double MIN_SNAPSHOT_SHARE = 0.25;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    /** After this long without a byte, a watch that may lack events is replaced. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(3);

    /** The same for a watch whose first events the source must read from its disk. */
    private static final Duration MAX_FIRST_SILENCE = Duration.ofSeconds(20);

    /** Becomes false if the source has smaller responses, as actd does. It then serves one watch well. */
    private boolean usesManyWatches = true;

    /** Once for each backlog, because the next one may build up during the download. */
    private boolean mayTakeSnapshot = true;

    /** The attempts since the last one that has worked, which selects another member of the source each time. */
    private int failedAttempts;

    private volatile boolean isResumed;

    /** Returns whether the source is being read, and has proved to continue the history of the standby. */
    boolean isResumed() {
        return isResumed;
    }

    /** Runs until it fails. */
    CompletionStage<?> follow(Attempt attempt) {
        int choice = failedAttempts++;
        return attempt.using((AutoCloseable) () -> isResumed = false, resumption -> attempt.source
                .followersFirst()
                .thenApply(members -> members.get(choice % members.size()))
                .thenCompose(from -> attempt.using(
                        from.transport().connect(from.url()),
                        connection -> new Session(attempt, from, connection).run())));
    }

    /** The passes of one attempt. */
    private final class Session {
        private final Attempt attempt;
        private final LocalMember member;
        private final SourceMember from;
        private final SourceTransport.Connection connection;
        private final UpdateProposer proposer;
        private @Nullable SourceWatch currentWatch;

        Session(Attempt attempt, SourceMember from, SourceTransport.Connection connection) {
            this.attempt = attempt;
            this.member = attempt.member;
            this.from = from;
            this.connection = connection;
            this.proposer = attempt.newProposer();
        }

        CompletionStage<Void> run() {
            attempt.checkEvery(CHECK_INTERVAL, this::check);
            return attempt.repeat(() -> proposer.awaitApplied()
                    .thenCompose(applied -> currentRevision())
                    .thenCompose(this::pass)
                    .thenApply(done -> true));
        }

        private boolean check() {
            proposer.hasRoom(); // throws if a proposal has failed
            var watch = currentWatch;
            if (watch == null || proposer.waitsForUsers()) return true;
            var limit = watch.hasEvents() ? MAX_SILENCE : MAX_FIRST_SILENCE;
            StandbyException.throwIf(
                    watch.silence().compareTo(limit) > 0
                            && member.sourceRevision.lag().compareTo(limit) > 0,
                    "the watch of the source receives nothing");
            return true;
        }

        /** A restored source that has passed the standby's revision again may lack its last compaction. */
        private CompletionStage<Long> currentRevision() {
            long compacted = member.store().compactedRevision();
            return from.header(member).thenCompose(header -> {
                var isStillCompacted =
                        compacted > 1 ? from.isCompacted(member.store().jumps().minus(compacted, 1)) : Stages.of(true);
                return isStillCompacted.thenApply(isCompacted -> {
                    if (!isCompacted) throw StandbyException.compactionUndone(compacted);
                    return header.getRevision();
                });
            });
        }

        private CompletionStage<Void> pass(long current) {
            var history = new HistoryCopy(member, proposer);
            long missing = current - proposer.lastRevision();
            if (missing >= STRIDE) {
                return hasJumped(current)
                        .thenCompose(jumped -> jumped ? readSnapshot(history) : readBacklog(history, current));
            }
            mayTakeSnapshot = true;
            return watchEndlessly(history, current);
        }

        /**
         * Returns whether most of the backlog consists of lost revisions. A watch fails at a smaller jump, after which
         * the backlog is shorter.
         */
        private CompletionStage<Boolean> hasJumped(long current) {
            long copied = proposer.lastRevision();
            return from.isCompacted(copied + (current - copied) / 2)
                    .thenCompose(isGone -> isGone ? from.isCompacted(copied).thenApply(too -> !too) : Stages.of(false));
        }

        private CompletionStage<Void> readBacklog(HistoryCopy history, long current) {
            long missing = current - proposer.lastRevision();
            if (!usesManyWatches) return watchEndlessly(history, current);
            if (!mayTakeSnapshot) return watchBacklog(history, missing);
            return from.status()
                    .thenCompose(status ->
                            needsSnapshot(status, missing) ? readSnapshot(history) : watchBacklog(history, missing));
        }

        private boolean needsSnapshot(StatusResponse source, long missingRevisions) {
            var own = member.store().space();
            long recordBytes = own.sizeInUseBytes() / Math.max(STRIDE, own.recordCount());
            // The pages of etcd's file are often half empty.
            long backlogBytes =
                    Math.max(missingRevisions * recordBytes, source.getDbSizeInUse() / 2 - own.sizeInUseBytes());
            boolean isLarge =
                    backlogBytes > Math.max(MIN_SNAPSHOT_BACKLOG_BYTES, source.getDbSize() * MIN_SNAPSHOT_SHARE);
            if (!isLarge || !member.checks.hasDiskSpace(source.getDbSize() + backlogBytes)) return false;
            log.info(
                    "the standby lacks {} revisions with about {}, and reads them from a snapshot of {}",
                    missingRevisions,
                    ByteSizes.text(backlogBytes),
                    from.url());
            return true;
        }

        private CompletionStage<Void> readSnapshot(HistoryCopy history) {
            mayTakeSnapshot = false;
            return SourceSnapshot.using(attempt, from, log::info, snapshot -> {
                history.requireUncompacted(snapshot.compactedRevision());
                var records = snapshot.records(Bucket.KEY);
                var progress = snapshot.startLoading();
                return proposer.produce(() -> {
                            if (!records.hasRecord()) return false;
                            progress.add((long) records.key().length + records.value().length);
                            history.addRecord(new RevisionRecord(records.key(), records.value()));
                            if (history.hasAdvanced()) onResumed();
                            records.advance();
                            return true;
                        })
                        .thenRun(history::endRevision);
            });
        }

        private CompletionStage<Void> watchBacklog(HistoryCopy history, long missing) {
            long first = proposer.lastRevision();
            return from.standby().thenCompose(sender -> {
                var watches = LongStream.range(0, Math.min(MAX_WATCHES, missing / STRIDE))
                        .mapToObj(i -> new SourceWatch(attempt, connection, sender, first + i * STRIDE))
                        .toList();
                watches.forEach(SourceWatch::cancelOnceServed);
                return attempt.forEach(watches, watch -> readFirstResponse(watch, history));
            });
        }

        private CompletionStage<?> readFirstResponse(SourceWatch watch, HistoryCopy history) {
            currentWatch = watch;
            return attempt.using(watch, same -> {
                if (!usesManyWatches) return Stages.done();
                return watch.served()
                        .thenCompose(begun -> attempt.repeat(
                                () -> poll(watch, history) == null ? awaitMore(watch) : Stages.of(false)))
                        .thenRun(() -> {
                            if (history.hasAdvanced()) onResumed();
                            usesManyWatches = proposer.lastRevision() >= watch.startRevision + STRIDE;
                        });
            });
        }

        private CompletionStage<Void> watchEndlessly(HistoryCopy history, long current) {
            return from.standby()
                    .thenCompose(sender -> attempt.using(
                            new SourceWatch(attempt, connection, sender, proposer.lastRevision()),
                            watch -> attempt.repeat(() -> readResponses(watch, history, current))));
        }

        /** Handles all responses that have arrived. Returns false if the standby has fallen behind. */
        private CompletionStage<Boolean> readResponses(SourceWatch watch, HistoryCopy history, long current) {
            currentWatch = watch;
            for (var response = poll(watch, history); response != null; response = poll(watch, history)) {
                if (history.hasAdvanced() || history.isConfirmedAt(current)) onResumed();
                long newest = Math.max(response.getHeader().getRevision(), member.sourceRevision.newest());
                if (usesManyWatches && history.hasAdvanced() && newest - proposer.lastRevision() > MAX_LAG) {
                    return Stages.of(false);
                }
            }
            return awaitMore(watch);
        }

        /** Copies the events that have arrived, as far as there is room. Returns their response if it is complete. */
        private @Nullable WatchResponse poll(SourceWatch watch, HistoryCopy history) {
            while (proposer.hasRoom()) {
                var part = watch.next();
                if (part == null) return null;
                if (part instanceof ResponseDecoder.Element event) {
                    history.addEvent(SourceWatch.parse(event));
                } else if (part instanceof ResponseDecoder.End end) {
                    var response = SourceWatch.parse(end);
                    history.requireUncompacted(response.getCompactRevision());
                    SourceWatch.requireActive(response);
                    history.endRevision(); // a revision never spans two responses
                    return response;
                }
            }
            if (history.hasAdvanced()) onResumed(); // room may depend on users, which are copied only after this
            return null;
        }

        private CompletionStage<Boolean> awaitMore(SourceWatch watch) {
            return (watch.needsBytes() ? watch.fill() : proposer.awaitRoom()).thenApply(more -> true);
        }

        private void onResumed() {
            if (isResumed) return;
            isResumed = true;
            failedAttempts = 0;
            attempt.reportProgress();
        }
    }
}
