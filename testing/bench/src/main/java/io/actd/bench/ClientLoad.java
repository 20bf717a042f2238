package io.actd.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** The calls, the watches and the lock of one instance of a client during one fault. */
final class ClientLoad {
    /** The time between two Puts, and between two Gets, whether or not the earlier ones have returned. */
    static final Duration INTERVAL = Duration.ofMillis(200);

    /** A watch has survived if it delivers this value, which is written after the fault. */
    static final String LAST_VALUE = "last";

    private static final String VALUE = "v".repeat(200);

    private record Watched(String title, CompletableFuture<Optional<Outcome.Loss>> loss) {}

    private final ClientUnderTest.Kind kind;
    private final ClientUnderTest client;
    private final String prefix;
    private final DoubleSupplier secondsSinceFault;
    private final Queue<Calls.Call> puts = new ConcurrentLinkedQueue<>();
    private final Queue<Calls.Call> gets = new ConcurrentLinkedQueue<>();
    private final List<Watched> watches = new ArrayList<>();
    private final CompletableFuture<Optional<Outcome.Loss>> lockLoss = new CompletableFuture<>();

    ClientLoad(ClientUnderTest.Kind kind, ClientUnderTest client, String prefix, DoubleSupplier secondsSinceFault) {
        this.kind = kind;
        this.client = client;
        this.prefix = prefix;
        this.secondsSinceFault = secondsSinceFault;
    }

    List<String> watchedKeys() {
        return List.of(prefix + "busy", prefix + "quiet");
    }

    /** Opens the watches, and acquires the lock. */
    void open() throws Exception {
        client.put(prefix + "busy", VALUE);
        watch("watch of a busy key", "busy", false);
        watch("watch of a quiet key", "quiet", false);
        watch("watch that requires a leader", "busy", true);
        client.lock(prefix + "lock", reason -> lockLoss.complete(loss("lock", reason)));
        client.onStreamsOpened();
    }

    private void watch(String title, String key, boolean requireLeader) throws Exception {
        var watch = new Watched(title, new CompletableFuture<>());
        var watcher = new ClientUnderTest.Watcher(
                value -> {
                    if (value.equals(LAST_VALUE)) watch.loss.complete(Optional.empty());
                },
                reason -> watch.loss.complete(loss(title, reason)));
        if (client.watch(prefix + key, requireLeader, watcher)) watches.add(watch);
    }

    private Optional<Outcome.Loss> loss(String what, String reason) {
        return Optional.of(new Outcome.Loss(secondsSinceFault.getAsDouble(), what + ": " + reason));
    }

    void put() {
        record(puts, "Put", () -> {
            client.put(prefix + "busy", VALUE);
            return VALUE;
        });
    }

    void get() {
        record(gets, "Get", () -> client.get(prefix + "busy"));
    }

    private void record(Queue<Calls.Call> calls, String type, Callable<String> call) {
        double sent = secondsSinceFault.getAsDouble();
        String error;
        try {
            error = call.call().equals(VALUE) ? null : type + ": the value is wrong";
        } catch (Exception e) {
            error = type + ": " + Calls.describe(e);
        }
        calls.add(new Calls.Call(sent, secondsSinceFault.getAsDouble(), error));
    }

    /** In seconds. It shows whether the machine is too busy for a comparison of pauses. */
    double slowestPutBeforeFault() {
        return puts.stream()
                .mapToDouble(put -> Math.min(0, put.returned()) - put.sent())
                .max()
                .orElse(0);
    }

    /** Decides whether the lock is lost, given the keys of a healthy member at the end of the fault. */
    void checkLock(List<String> keys) {
        boolean exists = keys.stream().anyMatch(key -> key.startsWith(prefix + "lock/"));
        lockLoss.complete(exists ? Optional.empty() : loss("lock", "the lease has expired"));
    }

    /** Begins to wait for the {@link #LAST_VALUE}. */
    void checkWatches(Duration timeout) throws Exception {
        client.onRecovery();
        for (var watch : watches) {
            watch.loss.completeOnTimeout(
                    loss(watch.title, "it delivers no events"), timeout.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Waits for the checks. The client has stopped sending at {@code endSeconds} after the fault. */
    Outcome.OfClient outcome(double endSeconds) {
        var failed = new ArrayList<Outcome.Loss>();
        double pause = 0;
        for (var calls : List.of(puts, gets)) {
            pause = Math.max(pause, new Calls(List.copyOf(calls)).longestPause(endSeconds));
            for (var call : calls) {
                if (call.error() != null) failed.add(new Outcome.Loss(call.sent(), call.error()));
            }
        }
        var ended =
                watches.stream().flatMap(watch -> watch.loss.join().stream()).toList();
        return new Outcome.OfClient(
                kind, pause, failed, ended, lockLoss.join().stream().toList());
    }
}
