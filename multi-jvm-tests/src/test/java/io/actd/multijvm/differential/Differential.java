package io.actd.multijvm.differential;

import com.google.protobuf.Message;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.KeyRange;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/** Sends one random sequence of requests to two new servers and stops at the first difference. */
public final class Differential {
    private static final int REMEMBERED_STEPS = 8;
    private static final int TTL_TOLERANCE_SECONDS = 2;
    private static final long WATCH_TIMEOUT_NANOS = 10_000_000_000L;

    private final long seed;
    private final ServerConnection etcd;
    private final ServerConnection actd;
    private final StoreView store = new StoreView();
    private final Deque<String> lastSteps = new ArrayDeque<>();

    private Differential(long seed, ServerConnection etcd, ServerConnection actd) {
        this.seed = seed;
        this.etcd = etcd;
        this.actd = actd;
    }

    /**
     * The result of a run.
     *
     * @param difference full description of the first difference; empty if there was none
     */
    public record Result(long seed, int steps, Optional<String> difference) {
        Result with(String more) {
            return new Result(seed, steps, difference.map(text -> text + "\n" + more));
        }
    }

    /** Compares two servers with empty stores in this many random steps. */
    public static Result run(long seed, int steps, String etcdEndpoint, String actdEndpoint) {
        try (ServerConnection etcd = new ServerConnection(etcdEndpoint);
                ServerConnection actd = new ServerConnection(actdEndpoint)) {
            return new Differential(seed, etcd, actd).run(steps);
        }
    }

    private Result run(int steps) {
        StepGenerator generator = new StepGenerator(seed, store);
        for (int i = 0; i < steps; i++) {
            Optional<String> difference = runStepCatching(generator.next());
            if (difference.isPresent()) return new Result(seed, i, Optional.of(describe(i, difference.get())));
        }
        for (Step last : finalSteps()) {
            Optional<String> difference = runStepCatching(last);
            if (difference.isPresent()) return new Result(seed, steps, Optional.of(describe(steps, difference.get())));
        }
        return new Result(seed, steps, Optional.empty());
    }

    private static List<Step> finalSteps() {
        PutRequest put = PutRequest.newBuilder()
                .setKey(EtcdClient.bytes("a"))
                .setValue(EtcdClient.bytes("last"))
                .build();
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(KeyRange.ZERO)
                .setRangeEnd(KeyRange.ZERO)
                .build();
        return List.of(
                new Step.Call<>(KVGrpc.getPutMethod(), put),
                new Step.AwaitWatches(),
                new Step.Call<>(KVGrpc.getRangeMethod(), all),
                new Step.Call<>(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()),
                new Step.Call<>(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()));
    }

    private Optional<String> runStepCatching(Step step) {
        try {
            return runStep(step);
        } catch (RuntimeException | AssertionError e) {
            return Optional.of("  no response: " + e);
        }
    }

    private Optional<String> runStep(Step step) {
        lastSteps.add(step.toString());
        if (lastSteps.size() > REMEMBERED_STEPS) lastSteps.remove();
        if (step instanceof Step.AwaitWatches) return awaitWatches();
        CompletableFuture<StepResult> first = etcd.start(step);
        CompletableFuture<StepResult> second = actd.start(step);
        StepResult ofEtcd = first.join();
        StepResult ofActd = second.join();
        store.learn(step, ofEtcd);
        if (equal(step, ofEtcd, ofActd)) return Optional.empty();
        return Optional.of("  etcd: " + ofEtcd + "\n  actd: " + ofActd);
    }

    private static boolean equal(Step step, StepResult etcd, StepResult actd) {
        if (actd instanceof StepResult.Failure failure && failure.code() == Status.Code.UNAVAILABLE) {
            return false; // even if both servers are unavailable
        }
        if (etcd instanceof StepResult.Success one && actd instanceof StepResult.Success other) {
            Message request =
                    switch (step) {
                        case Step.Call<?, ?> call -> call.request();
                        case Step.OpenWatch open -> open.request();
                        default -> one.message();
                    };
            Message canonical = ResponseNormalizer.of(request, one.message());
            return canonical.equals(sameTtl(canonical, ResponseNormalizer.of(request, other.message())));
        }
        return etcd.equals(actd);
    }

    private static Message sameTtl(Message etcd, Message actd) {
        return etcd instanceof LeaseTimeToLiveResponse one
                        && actd instanceof LeaseTimeToLiveResponse other
                        && one.getTTL() > 0
                        && Math.abs(one.getTTL() - other.getTTL()) <= TTL_TOLERANCE_SECONDS
                ? other.toBuilder().setTTL(one.getTTL()).build()
                : actd;
    }

    private Optional<String> awaitWatches() {
        List<Event> log = etcd.log(store.revision());
        long deadline = System.nanoTime() + WATCH_TIMEOUT_NANOS;
        for (StoreView.Watcher watcher : store.all()) {
            while (!sameEvents(watcher, watcher.expected(log))) {
                if (System.nanoTime() > deadline) {
                    return Optional.of(Differences.ofEvents(
                            watcher,
                            watcher.expected(log),
                            etcd.responses(watcher.id()),
                            actd.responses(watcher.id())));
                }
                LockSupport.parkNanos(1_000_000);
            }
            Optional<String> split = splitRevision(watcher.id());
            if (split.isPresent()) return split;
        }
        return Optional.empty();
    }

    private boolean sameEvents(StoreView.Watcher watcher, List<Event> expected) {
        List<Event> ofEtcd = etcd.events(watcher.id());
        List<Event> ofActd = actd.events(watcher.id());
        List<WatchResponse> endOfEtcd = cancellations(etcd.responses(watcher.id()));
        boolean sameEnd = endOfEtcd.equals(cancellations(actd.responses(watcher.id())))
                && endOfEtcd.isEmpty() != (watcher.startsCompacted() || store.isCancelled(watcher));
        if (!sameEnd || store.isCancelled(watcher)) return sameEnd && oneBeginsWithOther(ofEtcd, ofActd);
        return withoutPrevious(ofEtcd).equals(expected) && ofActd.equals(ofEtcd);
    }

    private static List<Event> withoutPrevious(List<Event> events) {
        return events.stream().map(Differences::withoutPrevious).toList();
    }

    /**
     * A watcher may have been cancelled while it caught up, so one server may have sent fewer events than the other.
     */
    private static boolean oneBeginsWithOther(List<Event> etcd, List<Event> actd) {
        int common = Math.min(etcd.size(), actd.size());
        for (int i = 0; i < common; i++) {
            // etcd forgets the options of a cancelled watcher before it has sent the last events, so these may lack
            // prev_kv.
            Event ofEtcd = etcd.get(i);
            if (!ofEtcd.equals(actd.get(i)) && !ofEtcd.equals(Differences.withoutPrevious(actd.get(i)))) return false;
        }
        return true;
    }

    private static List<WatchResponse> cancellations(List<WatchResponse> responses) {
        return responses.stream()
                .filter(WatchResponse::getCanceled)
                .map(response -> (WatchResponse) ResponseNormalizer.of(response, response))
                .toList();
    }

    /**
     * Checks that a response does not split a revision, and that its header is not older than its events (spec W-15,
     * W-16).
     */
    private Optional<String> splitRevision(Step.WatcherId watcher) {
        long last = 0;
        for (WatchResponse response : actd.responses(watcher)) {
            List<Event> events = response.getEventsList();
            if (!events.isEmpty()) {
                long from = events.get(0).getKv().getModRevision();
                long to = events.get(events.size() - 1).getKv().getModRevision();
                if (from <= last || response.getHeader().getRevision() < to) {
                    return Optional.of(
                            "  " + watcher + " after revision " + last + " got " + Differences.oneLine(response));
                }
                last = to;
            }
        }
        return Optional.empty();
    }

    private String describe(int step, String difference) {
        List<String> earlier = new ArrayList<>(lastSteps);
        String failing = earlier.remove(earlier.size() - 1);
        return "seed " + seed + " differs at step " + step + " (store at " + store.revision() + ", compacted "
                + store.compacted() + ")\n  " + failing + "\n" + difference + "\n  before:\n    "
                + String.join("\n    ", earlier) + "\n  replay: multi-jvm-tests/scripts/differential-test --seed "
                + seed
                + " --ops " + (step + 1);
    }
}
