package io.actd.testkit.check;

import static io.actd.testkit.check.Histories.isPut;
import static io.actd.testkit.check.Histories.randomIndex;
import static io.actd.testkit.check.Histories.revision;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Watch;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Ways in which a server could violate an invariant of a watch. Each violates the invariant named beside it, and proves
 * that with a simple scan of all events shown.
 */
enum WatchMutation {
    SWAP_TWO_RESPONSES(Rule.WATCH_ORDERED) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(
                            indices(responses),
                            random,
                            i -> i > 0 && hasEvents(responses, i) && hasEvents(responses, i - 1))
                    .map(i -> {
                        responses.set(i, watch.responses().get(i - 1));
                        responses.set(i - 1, watch.responses().get(i));
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            List<Event> delivered = delivered(mutant);
            return IntStream.range(1, delivered.size())
                    .anyMatch(i -> revision(delivered.get(i)) < revision(delivered.get(i - 1)));
        }
    },
    SWAP_TWO_EVENTS(Rule.WATCH_ORDERED) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, response -> response.getEventsCount() > 1)
                    .map(i -> {
                        WatchResponse.Builder response = responses.get(i).toBuilder();
                        Event first = response.getEvents(0);
                        response.setEvents(0, response.getEvents(1)).setEvents(1, first);
                        responses.set(i, response.build());
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            List<Integer> positions = delivered(mutant).stream()
                    .map(event -> log.indexOf(plain(event)))
                    .toList();
            return IntStream.range(1, positions.size()).anyMatch(i -> positions.get(i) < positions.get(i - 1));
        }
    },
    REPEAT_A_RESPONSE(Rule.WATCH_UNIQUE) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, response -> response.getEventsCount() > 0)
                    .map(i -> {
                        responses.add(i, responses.get(i));
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasDuplicate(mutant);
        }
    },
    RESUME_TOO_EARLY(Rule.WATCH_UNIQUE) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, response -> response.getEventsCount() > 0)
                    .map(i -> {
                        responses.add(i + 1, SimulatedWatch.created());
                        responses.add(i + 2, responses.get(i));
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasDuplicate(mutant);
        }
    },
    SPLIT_A_REVISION(Rule.WATCH_ATOMIC) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, WatchMutation::endsWithSeveral)
                    .map(i -> {
                        WatchResponse whole = responses.get(i);
                        int last = whole.getEventsCount() - 1;
                        responses.set(i, whole.toBuilder().removeEvents(last).build());
                        responses.add(
                                i + 1,
                                whole.toBuilder()
                                        .clearEvents()
                                        .addEvents(whole.getEvents(last))
                                        .build());
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return IntStream.range(1, mutant.responses().size()).anyMatch(i -> {
                WatchResponse one = mutant.responses().get(i - 1);
                WatchResponse other = mutant.responses().get(i);
                return other.getEventsCount() > 0
                        && one.getEventsList().stream()
                                .anyMatch(event -> revision(event) == revision(other.getEvents(0)));
            });
        }
    },
    END_WITHIN_A_REVISION(Rule.WATCH_ATOMIC) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, WatchMutation::endsWithSeveral)
                    .map(i -> {
                        int last = responses.get(i).getEventsCount() - 1;
                        responses.set(
                                i,
                                responses.get(i).toBuilder().removeEvents(last).build());
                        return responses.subList(0, i + 1);
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            List<Event> delivered = delivered(mutant);
            long last = revision(delivered.get(delivered.size() - 1));
            return log.stream()
                            .filter(event -> revision(event) == last && matches(mutant, event))
                            .count()
                    > delivered.stream()
                            .filter(event -> revision(event) == last)
                            .count();
        }
    },
    DROP_A_RESPONSE(Rule.WATCH_RELIABLE) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(
                            indices(responses),
                            random,
                            i -> hasEvents(responses, i - 1) && hasEvents(responses, i) && hasEvents(responses, i + 1))
                    .map(i -> {
                        responses.remove((int) i);
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasGap(mutant, log);
        }
    },
    DROP_AN_EVENT(Rule.WATCH_RELIABLE) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, response -> response.getEventsCount() > 2)
                    .map(i -> {
                        responses.set(
                                i, responses.get(i).toBuilder().removeEvents(1).build());
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasGap(mutant, log);
        }
    },
    BEGIN_TOO_LATE(Rule.WATCH_RESUMABLE) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            int first = IntStream.range(0, responses.size())
                    .filter(i -> hasEvents(responses, i))
                    .findFirst()
                    .orElse(-1);
            if (first == -1 || IntStream.range(first + 1, responses.size()).noneMatch(i -> hasEvents(responses, i))) {
                return Optional.empty();
            }
            responses.remove(first);
            responses.removeIf(response -> response.getEventsCount() == 0 && !response.getCreated());
            return Optional.of(responses);
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            Event first = delivered(mutant).get(0);
            return log.stream()
                    .anyMatch(event -> matches(mutant, event)
                            && revision(event) >= mutant.from()
                            && revision(event) < revision(first));
        }
    },
    RESUME_TOO_LATE(Rule.WATCH_RESUMABLE) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(
                            indices(responses),
                            random,
                            i -> hasEvents(responses, i - 1) && hasEvents(responses, i) && hasEvents(responses, i + 1))
                    .map(i -> {
                        responses.set(i, SimulatedWatch.created());
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasGap(mutant, log);
        }
    },
    DELIVER_FILTERED_EVENT(Rule.WATCH_TRUE_EVENTS) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, response -> response.getEventsCount() > 0)
                    .flatMap(i -> {
                        Event first = responses.get(i).getEvents(0);
                        return randomIndex(
                                        log,
                                        random,
                                        event -> revision(event) <= revision(first) && !matches(watch, event))
                                .map(at -> {
                                    responses.set(
                                            i,
                                            responses.get(i).toBuilder()
                                                    .addEvents(0, log.get(at))
                                                    .build());
                                    return responses;
                                });
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return delivered(mutant).stream().anyMatch(event -> !matches(mutant, event));
        }
    },
    FORGE_AN_EVENT(Rule.WATCH_TRUE_EVENTS) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            return changed(watch, random, Histories::isPut, event -> event.toBuilder()
                    .setKv(event.getKv().toBuilder().setVersion(event.getKv().getVersion() + 1))
                    .build());
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return delivered(mutant).stream().anyMatch(event -> !log.contains(plain(event)));
        }
    },
    EARLY_PROGRESS(Rule.WATCH_TRUE_PROGRESS) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            List<WatchResponse> responses = new ArrayList<>(watch.responses());
            return randomIndex(responses, random, response -> response.getEventsCount() > 0)
                    .map(i -> {
                        long revision = revision(responses.get(i).getEvents(0));
                        responses.add(
                                i,
                                WatchResponse.newBuilder()
                                        .setHeader(SimulatedWatch.header(revision))
                                        .build());
                        return responses;
                    });
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            long progressRevision = 0;
            for (WatchResponse response : mutant.responses()) {
                for (Event event : response.getEventsList()) {
                    if (revision(event) <= progressRevision) return true;
                }
                if (response.getEventsCount() == 0 && !response.getCreated()) {
                    progressRevision = response.getHeader().getRevision();
                }
            }
            return false;
        }
    },
    OMIT_PREV_KV(Rule.WATCH_TRUE_PREVIOUS) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            return changed(watch, random, Event::hasPrevKv, event -> event.toBuilder()
                    .clearPrevKv()
                    .build());
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasWrongPrevious(mutant, log);
        }
    },
    WRONG_PREV_KV(Rule.WATCH_TRUE_PREVIOUS) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            return changed(watch, random, Event::hasPrevKv, event -> event.toBuilder()
                    .setPrevKv(event.getPrevKv().toBuilder().setValue(ByteString.copyFromUtf8("older")))
                    .build());
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasWrongPrevious(mutant, log);
        }
    },
    PREV_KV_ON_CREATION(Rule.WATCH_TRUE_PREVIOUS) {
        @Override
        Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random) {
            return changed(
                    watch, random, event -> isPut(event) && event.getKv().getVersion() == 1, event -> event.toBuilder()
                            .setPrevKv(event.getKv().toBuilder().setModRevision(1))
                            .build());
        }

        @Override
        boolean violatesRule(Watch mutant, List<Event> log) {
            return hasWrongPrevious(mutant, log);
        }
    };

    private final Rule rule;

    WatchMutation(Rule rule) {
        this.rule = rule;
    }

    /** The invariant that this mutation violates. */
    Rule rule() {
        return rule;
    }

    /** The responses with this mutation; empty if they have no place for it. */
    abstract Optional<List<WatchResponse>> apply(Watch watch, List<Event> log, SplittableRandom random);

    /** Returns whether the rule is violated, without using the checker. */
    abstract boolean violatesRule(Watch mutant, List<Event> log);

    private static List<Integer> indices(List<WatchResponse> responses) {
        return IntStream.range(0, responses.size()).boxed().toList();
    }

    private static boolean hasEvents(List<WatchResponse> responses, int at) {
        return at >= 0 && at < responses.size() && responses.get(at).getEventsCount() > 0;
    }

    private static boolean endsWithSeveral(WatchResponse response) {
        int events = response.getEventsCount();
        return events > 1 && revision(response.getEvents(events - 1)) == revision(response.getEvents(events - 2));
    }

    private static Optional<List<WatchResponse>> changed(
            Watch watch, SplittableRandom random, Predicate<Event> which, UnaryOperator<Event> change) {
        List<WatchResponse> responses = new ArrayList<>(watch.responses());
        return randomIndex(responses, random, response -> response.getEventsList().stream()
                        .anyMatch(which))
                .map(i -> {
                    WatchResponse.Builder response = responses.get(i).toBuilder();
                    for (int j = 0; j < response.getEventsCount(); j++) {
                        if (which.test(response.getEvents(j))) {
                            responses.set(
                                    i,
                                    response.setEvents(j, change.apply(response.getEvents(j)))
                                            .build());
                            break;
                        }
                    }
                    return responses;
                });
    }

    private static Event plain(Event event) {
        return event.toBuilder().clearPrevKv().build();
    }

    private static List<Event> delivered(Watch watch) {
        return watch.responses().stream()
                .flatMap(response -> response.getEventsList().stream())
                .toList();
    }

    private static boolean matches(Watch watch, Event event) {
        return KeyRange.contains(watch.key(), watch.rangeEnd(), event.getKv().getKey())
                && (isPut(event) ? watch.puts() : watch.deletes());
    }

    private static boolean hasDuplicate(Watch watch) {
        List<Event> delivered = delivered(watch);
        return new HashSet<>(delivered).size() < delivered.size();
    }

    /** Whether an event is missing between two events that the watch showed. */
    private static boolean hasGap(Watch watch, List<Event> log) {
        List<Event> delivered =
                delivered(watch).stream().map(WatchMutation::plain).toList();
        List<Event> between =
                log.subList(log.indexOf(delivered.get(0)), log.indexOf(delivered.get(delivered.size() - 1)));
        return between.stream().anyMatch(event -> matches(watch, event) && !delivered.contains(event));
    }

    private static boolean hasWrongPrevious(Watch watch, List<Event> log) {
        return delivered(watch).stream().anyMatch(event -> {
            List<KeyValue> before = SimulatedHistory.upTo(log, revision(event) - 1)
                    .keyValues(event.getKv().getKey(), ByteString.EMPTY, revision(event) - 1);
            List<KeyValue> reported = event.hasPrevKv() ? List.of(event.getPrevKv()) : List.of();
            return !reported.equals(before);
        });
    }
}
