package io.actd.testkit.check;

import static io.actd.testkit.check.Histories.isPut;
import static io.actd.testkit.check.Histories.isRead;
import static io.actd.testkit.check.Histories.isSuccess;
import static io.actd.testkit.check.Histories.isSuccessfulPut;
import static io.actd.testkit.check.Histories.lastRevision;
import static io.actd.testkit.check.Histories.randomIndex;
import static io.actd.testkit.check.Histories.response;
import static io.actd.testkit.check.Histories.revision;
import static io.actd.testkit.check.Histories.withLog;
import static io.actd.testkit.check.Histories.withOperation;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Ways in which a server's responses or its log could be false. Each turns a correct history into a wrong one, if the
 * history has a place for it. {@link LogModel} proves that the history is wrong: it finds no order.
 */
enum Mutation {
    SWAP_TWO_RESPONSES {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            List<Operation> operations = history.operations();
            return randomIndex(operations, random, Histories::isSuccessfulPut).flatMap(one -> randomIndex(
                            operations,
                            random,
                            other -> isSuccessfulPut(other) && revision(other) != revision(operations.get(one)))
                    .map(other -> {
                        Operation first = operations.get(one);
                        Operation second = operations.get(other);
                        History half = withOperation(history, one, first.withResponse(response(second)));
                        return withOperation(half, other, second.withResponse(response(first)));
                    }));
        }
    },
    DROP_EVENT {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            if (history.log().size() < 2) return Optional.empty();
            List<Event> log = new ArrayList<>(history.log());
            log.remove(random.nextInt(log.size() - 1));
            return Optional.of(withLog(history, log));
        }
    },
    APPLY_HALF_OF_A_WRITE {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.log(),
                            random,
                            event -> history.log().stream()
                                            .filter(other -> revision(other) == revision(event))
                                            .count()
                                    > 1)
                    .map(index -> {
                        List<Event> log = new ArrayList<>(history.log());
                        log.remove((int) index);
                        return withLog(history, log);
                    });
        }
    },
    REPEAT_EVENT {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.log(), random, event -> true).map(index -> {
                List<Event> log = new ArrayList<>(history.log());
                log.add(index, log.get(index));
                return withLog(history, log);
            });
        }
    },
    SWAP_TWO_REVISIONS {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            long first = 2 + random.nextLong(Math.max(1, lastRevision(history) - 2));
            if (lastRevision(history) < first + 1) return Optional.empty();
            List<Event> log = new ArrayList<>();
            for (Event event : history.log()) {
                if (revision(event) == first + 1) log.add(moved(event, first));
            }
            for (Event event : history.log()) {
                if (revision(event) == first) log.add(moved(event, first + 1));
            }
            history.log().stream().filter(event -> revision(event) > first + 1).forEach(log::add);
            log.addAll(
                    0,
                    history.log().stream()
                            .filter(event -> revision(event) < first)
                            .toList());
            return Optional.of(withLog(history, log));
        }
    },
    CHANGE_EVENT_VALUE {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.log(), random, Histories::isPut).map(at -> {
                List<Event> log = new ArrayList<>(history.log());
                KeyValue forged =
                        log.get(at).getKv().toBuilder().setValue(utf8("forged")).build();
                log.set(at, log.get(at).toBuilder().setKv(forged).build());
                return withLog(history, log);
            });
        }
    },
    LOSE_LAST_ACKNOWLEDGED_WRITE {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            long last = lastRevision(history);
            boolean acknowledged = history.operations().stream()
                    .anyMatch(operation -> isSuccess(operation) && revision(operation) == last);
            List<Event> log = history.log().stream()
                    .filter(event -> revision(event) < last)
                    .toList();
            return acknowledged && last > 1 ? Optional.of(withLog(history, log)) : Optional.empty();
        }
    },
    ACKNOWLEDGE_UNEXECUTED_PUT {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation -> operation.request() instanceof PutRequest put
                                    && operation.outcome() instanceof Operation.Unknown
                                    && !logHas(history, put.getValue()))
                    .map(index -> {
                        Operation put = history.operations().get(index);
                        var made = PutResponse.newBuilder().setHeader(header(lastRevision(history)));
                        Operation completed = Histories.at(put, put.callNanos(), put.callNanos() + 500);
                        return withOperation(history, index, completed.withResponse(made.build()));
                    });
        }
    },
    EXECUTE_A_PUT_AGAIN {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.log(), random, Histories::isPut)
                    .map(index -> withOneMore(history, history.log().get(index)));
        }
    },
    ORPHAN_WRITE {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            KeyValue stray = KeyValue.newBuilder()
                    .setKey(utf8("stray"))
                    .setValue(utf8("stray"))
                    .setVersion(1)
                    .build();
            return Optional.of(
                    withOneMore(history, Event.newBuilder().setKv(stray).build()));
        }
    },
    STALE_READ {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation -> isRead(operation) && Histories.completeAt(history, operation.callNanos()) > 1)
                    .map(index -> {
                        Operation read = history.operations().get(index);
                        long complete = Histories.completeAt(history, read.callNanos());
                        Message stale = SimulatedHistory.upTo(history.log(), complete - 1)
                                .evaluate(read.request())
                                .response();
                        return withOperation(history, index, read.withResponse(stale));
                    });
        }
    },
    STALE_KEY_VALUE_IN_READ {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation -> isRead(operation)
                                    && ((RangeResponse) response(operation))
                                            .getKvsList().stream().anyMatch(keyValue -> keyValue.getVersion() > 1))
                    .map(index -> {
                        Operation read = history.operations().get(index);
                        RangeResponse.Builder response = ((RangeResponse) response(read)).toBuilder();
                        for (int i = 0; i < response.getKvsCount(); i++) {
                            KeyValue keyValue = response.getKvs(i);
                            if (keyValue.getVersion() > 1) {
                                response.setKvs(i, before(history, keyValue));
                                break;
                            }
                        }
                        return withOperation(history, index, read.withResponse(response.build()));
                    });
        }
    },
    CHANGE_READ_RESPONSE {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.operations(), random, Histories::isRead).map(index -> {
                Operation read = history.operations().get(index);
                RangeResponse response = (RangeResponse) response(read);
                return withOperation(
                        history,
                        index,
                        read.withResponse(response.toBuilder()
                                .setCount(response.getCount() + 1)
                                .build()));
            });
        }
    },
    OMIT_PREV_KV {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation -> isSuccessfulPut(operation) && ((PutResponse) response(operation)).hasPrevKv())
                    .map(index -> {
                        Operation put = history.operations().get(index);
                        Message hidden = ((PutResponse) response(put))
                                .toBuilder().clearPrevKv().build();
                        return withOperation(history, index, put.withResponse(hidden));
                    });
        }
    },
    REPORT_WRONG_BRANCH {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.operations(), random, operation -> hasResponse(operation, TxnResponse.class))
                    .map(index -> {
                        Operation txn = history.operations().get(index);
                        TxnResponse response = (TxnResponse) response(txn);
                        return withOperation(
                                history,
                                index,
                                txn.withResponse(response.toBuilder()
                                        .setSucceeded(!response.getSucceeded())
                                        .build()));
                    });
        }
    },
    COUNT_ONE_MORE_DELETED {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation -> hasResponse(operation, DeleteRangeResponse.class))
                    .map(index -> {
                        Operation delete = history.operations().get(index);
                        DeleteRangeResponse response = (DeleteRangeResponse) response(delete);
                        return withOperation(
                                history,
                                index,
                                delete.withResponse(response.toBuilder()
                                        .setDeleted(response.getDeleted() + 1)
                                        .build()));
                    });
        }
    },
    MOVE_PUT_TO_START {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.operations(), random, put -> isSuccessfulPut(put) && hasOlder(history, put))
                    .map(index -> movedTo(history, index, Long.MIN_VALUE / 2));
        }
    },
    MOVE_PUT_TO_END {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            put -> isSuccessfulPut(put)
                                    && history.operations().stream()
                                            .anyMatch(other -> isSuccess(other) && revision(other) > revision(put)))
                    .map(index -> movedTo(history, index, Long.MAX_VALUE / 2));
        }
    },
    EXECUTE_BEFORE_THE_CALL {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation -> operation.request() instanceof PutRequest put
                                    && operation.outcome() instanceof Operation.Unknown
                                    && history.log().stream()
                                            .anyMatch(event -> isPut(event)
                                                    && event.getKv().getValue().equals(put.getValue())
                                                    && Histories.completeAt(history, Long.MAX_VALUE / 2)
                                                            >= revision(event)))
                    .map(index -> withOperation(
                            history,
                            index,
                            Histories.at(history.operations().get(index), Long.MAX_VALUE / 2, Long.MAX_VALUE)));
        }
    },
    REJECT_EXECUTED_PUT {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.operations(), random, Histories::isSuccessfulPut)
                    .map(index -> withOperation(
                            history,
                            index,
                            Histories.with(history.operations().get(index), new Operation.Failure("no"))));
        }
    },
    REJECT_PAST_REVISION_AS_FUTURE {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(history.operations(), random, operation -> hasResponse(operation, RangeResponse.class))
                    .map(index -> withOperation(
                            history,
                            index,
                            Histories.rejected(history.operations().get(index), EtcdError.FUTURE_REVISION)));
        }
    },
    SERVE_FUTURE_REVISION {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(), random, operation -> operation.outcome() instanceof Operation.Failure)
                    .map(index -> {
                        Operation read = history.operations().get(index);
                        var present =
                                ((RangeRequest) read.request()).toBuilder().setRevision(0);
                        long complete = Math.max(1, Histories.completeAt(history, read.callNanos()));
                        return withOperation(
                                history,
                                index,
                                read.withResponse(SimulatedHistory.upTo(history.log(), complete)
                                        .evaluate(present.build())
                                        .response()));
                    });
        }
    },
    REVOKE_WITHOUT_DELETING {
        @Override
        Optional<History> apply(History history, SplittableRandom random) {
            return randomIndex(
                            history.operations(),
                            random,
                            operation -> operation.request() instanceof LeaseRevokeRequest
                                    && isSuccess(operation)
                                    && revision(operation) == lastRevision(history)
                                    && !history.log().isEmpty()
                                    && !isPut(history.log().get(history.log().size() - 1)))
                    .map(index -> withLog(
                            history,
                            history.log().stream()
                                    .filter(event -> revision(event) < lastRevision(history))
                                    .toList()));
        }
    };

    /** The history with this mutation; empty if the history has no place for it. */
    abstract Optional<History> apply(History history, SplittableRandom random);

    private static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    private static boolean hasResponse(Operation operation, Class<? extends Message> with) {
        return isSuccess(operation) && with.isInstance(response(operation));
    }

    private static boolean logHas(History history, ByteString value) {
        return history.log().stream()
                .anyMatch(event -> isPut(event) && event.getKv().getValue().equals(value));
    }

    private static boolean hasOlder(History history, Operation put) {
        return history.operations().stream()
                .anyMatch(other -> isSuccess(other)
                        && other.callNanos() != put.callNanos()
                        && Operation.modifiedStore(response(other))
                        && revision(other) < revision(put));
    }

    private static History movedTo(History history, int index, long nanos) {
        return withOperation(history, index, Histories.at(history.operations().get(index), nanos, nanos + 1));
    }

    private static KeyValue before(History history, KeyValue keyValue) {
        return SimulatedHistory.upTo(history.log(), keyValue.getModRevision() - 1)
                .keyValues(keyValue.getKey(), ByteString.EMPTY, keyValue.getModRevision() - 1)
                .get(0);
    }

    private static Event moved(Event event, long revision) {
        return event.toBuilder()
                .setKv(event.getKv().toBuilder().setModRevision(revision))
                .build();
    }

    private static History withOneMore(History history, Event event) {
        List<Event> log = new ArrayList<>(history.log());
        log.add(moved(event, lastRevision(history) + 1));
        return withLog(history, log);
    }
}
