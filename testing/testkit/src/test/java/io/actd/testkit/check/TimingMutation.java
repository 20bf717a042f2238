package io.actd.testkit.check;

import static io.actd.testkit.check.Histories.refused;
import static io.actd.testkit.check.Histories.revision;
import static io.actd.testkit.check.Histories.some;
import static io.actd.testkit.check.Histories.withAnswers;
import static io.actd.testkit.check.Histories.withOperation;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History.Answer;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Watch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * False answers that only the times of calls and of watch answers reveal: at another time they could be true. Each is put
 * where it breaks the promise named beside it; a simple scan of the history finds the place.
 */
enum TimingMutation {
    READ_OLDER_THAN_A_WATCH_HAS_SHOWN(Rule.NOT_STALE) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return some(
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
            return some(
                            history.operations(),
                            random,
                            read -> asked(read) > 0 && asked(read) <= shownBefore(history, read.callNanos()))
                    .map(index -> refusedAs(history, index, EtcdError.FUTURE_REVISION));
        }
    },
    RANGE_COMPACTED_BY_NOBODY(Rule.TRUE_COMPACTION) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return some(
                            history.operations(),
                            random,
                            read -> asked(read) > 0 && asked(read) >= called(history, read.returnNanos()))
                    .map(index -> refusedAs(history, index, EtcdError.COMPACTED));
        }
    },
    COMPACTED_BY_ITSELF_ALONE(Rule.TRUE_COMPACTION) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return some(
                            history.operations(),
                            random,
                            operation ->
                                    Histories.isAnswered(operation) && operation.request() instanceof CompactionRequest)
                    .map(index -> refusedAs(history, index, EtcdError.COMPACTED))
                    .filter(mutant -> mutant.operations().stream()
                            .anyMatch(operation -> operation.outcome() instanceof Operation.Refused refused
                                    && refused.why().equals(EtcdError.COMPACTED.text())
                                    && operation.request() instanceof CompactionRequest compaction
                                    && compaction.getRevision() > called(mutant, operation.returnNanos())));
        }
    },
    HIDE_THE_PAIR_BEFORE_ITS_COMPACTION(Rule.WATCH_TRUE_PREVIOUS) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return inAWatch(history, random, (watch, at) -> {
                Answer answer = watch.answers().get(at);
                WatchResponse.Builder response = answer.response().toBuilder();
                for (Event.Builder event : response.getEventsBuilderList()) {
                    long modified = event.getKv().getModRevision();
                    boolean later =
                            called(history, answer.nanos()) < modified && called(history, Long.MAX_VALUE) >= modified;
                    if (event.hasPrevKv() && later) {
                        event.clearPrevKv();
                        List<Answer> answers = new ArrayList<>(watch.answers());
                        answers.set(at, new Answer(answer.nanos(), response.build()));
                        return Optional.of(answers);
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
                long nanos = watch.answers().get(at).nanos();
                return Optional.of(endingWith(watch, at, called(history, nanos) + 1));
            });
        }
    },
    NAME_TOO_HIGH_A_COMPACTION(Rule.TRUE_COMPACTION) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return inAWatch(history, random, (watch, at) -> {
                Answer answer = watch.answers().get(at);
                if (!answer.response().getCanceled()) return Optional.empty();
                return Optional.of(endingWith(watch, at - 1, called(history, answer.nanos()) + 1));
            });
        }
    },
    CANCEL_WHAT_WAS_NOT_OVERTAKEN(Rule.WATCH_GOES_ON) {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return inAWatch(history, random, (watch, at) -> {
                Answer answer = watch.answers().get(at);
                long compacted = called(history, answer.nanos());
                int events = answer.response().getEventsCount();
                boolean hasAll = events > 0 && revision(answer.response().getEvents(events - 1)) + 1 >= compacted;
                return compacted > 0 && hasAll ? Optional.of(endingWith(watch, at, compacted)) : Optional.empty();
            });
        }
    };

    private final Rule rule;

    TimingMutation(Rule rule) {
        this.rule = rule;
    }

    /** The promise that this mutation breaks. */
    Rule rule() {
        return rule;
    }

    /** The history with this mutation; empty if the history has no place for it. */
    abstract Optional<History> apply(History history, SplittableRandom random);

    /** Changes the answers of a watch at the given index. */
    private interface Lie {
        Optional<List<Answer>> tell(Watch watch, int at);
    }

    private static Optional<History> inAWatch(History history, SplittableRandom random, Lie lie) {
        List<History> mutants = new ArrayList<>();
        for (int i = 0; i < history.watches().size(); i++) {
            int which = i;
            Watch watch = history.watches().get(which);
            for (int at = 1; at < watch.answers().size(); at++)
                lie.tell(watch, at).ifPresent(answers -> mutants.add(withAnswers(history, which, answers)));
        }
        return mutants.isEmpty() ? Optional.empty() : Optional.of(mutants.get(random.nextInt(mutants.size())));
    }

    /** The answers up to the given index, then a cancellation that came at the same time as the last of them. */
    private static List<Answer> endingWith(Watch watch, int last, long compacted) {
        List<Answer> answers = new ArrayList<>(watch.answers().subList(0, last + 1));
        var cancelled = WatchResponse.newBuilder().setCanceled(true).setCompactRevision(compacted);
        answers.add(new Answer(watch.answers().get(last).nanos(), cancelled.build()));
        return answers;
    }

    private static History refusedAs(History history, int index, EtcdError why) {
        return withOperation(history, index, refused(history.operations().get(index), why));
    }

    /** The revision that an answered linearizable read asked for; 0 for any other call. */
    private static long asked(Operation operation) {
        boolean range = Histories.isAnswered(operation) && !operation.isSerializable();
        return range && operation.request() instanceof RangeRequest read ? read.getRevision() : 0;
    }

    /** The newest revision for which a client had asked a compaction before that time. */
    private static long called(History history, long nanos) {
        return history.operations().stream()
                .filter(operation -> operation.callNanos() < nanos)
                .filter(operation -> !(operation.outcome() instanceof Operation.Refused))
                .filter(operation -> operation.request() instanceof CompactionRequest)
                .mapToLong(operation -> ((CompactionRequest) operation.request()).getRevision())
                .max()
                .orElse(0);
    }

    /** The revision of the newest event that any watch had shown before that time. */
    private static long shownBefore(History history, long nanos) {
        return history.watches().stream()
                .flatMap(watch -> watch.answers().stream())
                .filter(answer -> answer.nanos() < nanos)
                .flatMap(answer -> answer.response().getEventsList().stream())
                .mapToLong(Histories::revision)
                .max()
                .orElse(0);
    }
}
