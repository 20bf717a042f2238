package io.actd.testkit.check;

import static io.actd.testkit.check.Histories.randomIndex;
import static io.actd.testkit.check.Histories.rejected;
import static io.actd.testkit.check.Histories.revision;
import static io.actd.testkit.check.Histories.withOperation;
import static io.actd.testkit.check.Histories.withTimedResponses;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.TimedResponse;
import io.actd.testkit.check.History.Watch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * False responses that only the times of calls and of watch responses reveal: at another time they could be true. Each
 * is put where it violates the invariant named beside it; a simple scan of the history finds the place.
 */
enum TimingMutation {
    READ_OLDER_THAN_A_WATCH_HAS_SHOWN(Rule.NOT_STALE) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            read -> Histories.isRead(read) && shownBefore(history, read.callNanos()) > 1)
                    .map(index -> {
                        Operation read = history.operations().get(index);
                        long older = shownBefore(history, read.callNanos()) - 1;
                        return withOperation(
                                history,
                                index,
                                read.withResponse(SimulatedHistory.upTo(history.log(), older)
                                        .evaluate(read.request())
                                        .response()));
                    });
        }
    },
    FUTURE_THAT_A_WATCH_HAS_SHOWN(Rule.NOT_STALE) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            read -> requestedRevision(read) > 0
                                    && requestedRevision(read) <= shownBefore(history, read.callNanos()))
                    .map(index -> rejectedWith(history, index, EtcdError.FUTURE_REVISION));
        }
    },
    RANGE_REJECTED_WITHOUT_COMPACTION(Rule.TRUE_COMPACTION) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            read -> requestedRevision(read) > 0
                                    && requestedRevision(read) >= requestedCompaction(history, read.returnNanos()))
                    .map(index -> rejectedWith(history, index, EtcdError.COMPACTED));
        }
    },
    FIRST_COMPACTION_REJECTED(Rule.TRUE_COMPACTION) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation ->
                                    Histories.isSuccess(operation) && operation.request() instanceof CompactionRequest)
                    .map(index -> rejectedWith(history, index, EtcdError.COMPACTED))
                    .filter(mutant -> mutant.operations().stream()
                            .anyMatch(operation -> operation.outcome() instanceof Operation.Failure rejected
                                    && rejected.reason().equals(EtcdError.COMPACTED.text())
                                    && operation.request() instanceof CompactionRequest compaction
                                    && compaction.getRevision()
                                            > requestedCompaction(mutant, operation.returnNanos())));
        }
    },
    OMIT_PREV_KV_BEFORE_COMPACTION(Rule.WATCH_TRUE_PREVIOUS) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return inAWatch(history, random, (watch, at) -> {
                TimedResponse timed = watch.timedResponses().get(at);
                WatchResponse.Builder response = timed.response().toBuilder();
                for (Event.Builder event : response.getEventsBuilderList()) {
                    long modified = event.getKv().getModRevision();
                    boolean later = requestedCompaction(history, timed.nanos()) < modified
                            && requestedCompaction(history, Long.MAX_VALUE) >= modified;
                    if (event.hasPrevKv() && later) {
                        event.clearPrevKv();
                        List<TimedResponse> timedResponses = new ArrayList<>(watch.timedResponses());
                        timedResponses.set(at, new TimedResponse(timed.nanos(), response.build()));
                        return Optional.of(timedResponses);
                    }
                }
                return Optional.empty();
            });
        }
    },
    CANCEL_BEFORE_THE_COMPACTION(Rule.TRUE_COMPACTION) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return inAWatch(history, random, (watch, at) -> {
                long nanos = watch.timedResponses().get(at).nanos();
                return Optional.of(endingWith(watch, at, requestedCompaction(history, nanos) + 1));
            });
        }
    },
    REPORT_TOO_HIGH_COMPACTION(Rule.TRUE_COMPACTION) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return inAWatch(history, random, (watch, at) -> {
                TimedResponse timed = watch.timedResponses().get(at);
                if (!timed.response().getCanceled()) return Optional.empty();
                return Optional.of(endingWith(watch, at - 1, requestedCompaction(history, timed.nanos()) + 1));
            });
        }
    },
    CANCEL_UP_TO_DATE_WATCH(Rule.WATCH_GOES_ON) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return inAWatch(history, random, (watch, at) -> {
                TimedResponse timed = watch.timedResponses().get(at);
                long compacted = requestedCompaction(history, timed.nanos());
                int events = timed.response().getEventsCount();
                boolean hasAll = events > 0 && revision(timed.response().getEvents(events - 1)) + 1 >= compacted;
                return compacted > 0 && hasAll ? Optional.of(endingWith(watch, at, compacted)) : Optional.empty();
            });
        }
    };

    private final Rule rule;

    TimingMutation(Rule rule) {
        this.rule = rule;
    }

    /** The invariant that this mutation violates. */
    Rule rule() {
        return rule;
    }

    /** The history with this mutation; empty if the history has no place for it. */
    abstract Optional<History> apply(History history, SplittableRandom random);

    /** Changes the responses of a watch at the given index. */
    private interface WatchChange {
        Optional<List<TimedResponse>> apply(Watch watch, int at);
    }

    private static Optional<History> inAWatch(History history, SplittableRandom random, WatchChange change) {
        List<History> mutants = new ArrayList<>();
        for (int i = 0; i < history.watches().size(); i++) {
            int which = i;
            Watch watch = history.watches().get(which);
            for (int at = 1; at < watch.timedResponses().size(); at++) {
                change.apply(watch, at)
                        .ifPresent(timedResponses -> mutants.add(withTimedResponses(history, which, timedResponses)));
            }
        }
        return mutants.isEmpty() ? Optional.empty() : Optional.of(mutants.get(random.nextInt(mutants.size())));
    }

    /** The responses up to the given index, then a cancellation that came at the same time as the last of them. */
    private static List<TimedResponse> endingWith(Watch watch, int last, long compacted) {
        List<TimedResponse> timedResponses =
                new ArrayList<>(watch.timedResponses().subList(0, last + 1));
        var cancelled = WatchResponse.newBuilder().setCanceled(true).setCompactRevision(compacted);
        timedResponses.add(new TimedResponse(watch.timedResponses().get(last).nanos(), cancelled.build()));
        return timedResponses;
    }

    private static History rejectedWith(History history, int index, EtcdError reason) {
        return withOperation(history, index, rejected(history.operations().get(index), reason));
    }

    /** The revision that a successful linearizable read requested; 0 for any other call. */
    private static long requestedRevision(Operation operation) {
        boolean range = Histories.isSuccess(operation) && !operation.isSerializable();
        return range && operation.request() instanceof RangeRequest read ? read.getRevision() : 0;
    }

    /** The newest revision to which a client had requested a compaction before that time. */
    private static long requestedCompaction(History history, long nanos) {
        return history.operations().stream()
                .filter(operation -> operation.callNanos() < nanos)
                .filter(operation -> !(operation.outcome() instanceof Operation.Failure))
                .filter(operation -> operation.request() instanceof CompactionRequest)
                .mapToLong(operation -> ((CompactionRequest) operation.request()).getRevision())
                .max()
                .orElse(0);
    }

    /** The revision of the newest event that any watch had shown before that time. */
    private static long shownBefore(History history, long nanos) {
        return history.watches().stream()
                .flatMap(watch -> watch.timedResponses().stream())
                .filter(timed -> timed.nanos() < nanos)
                .flatMap(timed -> timed.response().getEventsList().stream())
                .mapToLong(Histories::revision)
                .max()
                .orElse(0);
    }
}
