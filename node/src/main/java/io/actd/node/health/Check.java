package io.actd.node.health;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.Outcome;
import io.actd.protocol.mvcc.KeyValue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Runs one check: probes its target, and keeps its status and instance keys equal to its state. It starts from the stored
 * state, so neither a leader change nor a restart changes a key.
 *
 * <p>Senders: the {@link HealthChecker}, its own timer, its probe and its write.
 *
 * <p>Limits: one probe and one write at a time. A failed write is repeated after the next probe.
 *
 * <p>On failure: stops, as it does when its definition changes. The {@link HealthChecker} then starts it again.
 */
final class Check {
    sealed interface Command {}

    /** One of the check's keys may have changed. */
    enum Refresh implements Command {
        INSTANCE
    }

    private enum Due implements Command {
        INSTANCE
    }

    private record Probed(Probe.Result result) implements Command {}

    private record Written(CheckState state, Outcome outcome) implements Command {}

    /** What all checks of a member share. */
    record Dependencies(Prober prober, Clock clock, CheckMetrics metrics, RateLimitedLogger warnings) {}

    /** How often an invalid check repeats a failed write, and the longest delay of the first probe under a new leader. */
    private static final Duration PAUSE = Duration.ofSeconds(5);

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final ByteString id;
    private final CheckStore store;
    private final Dependencies dependencies;
    private final Definition definition;
    private final StateTracker tracker;

    /** The definition's key, without its value. */
    private KeyValue source;

    /** The mod revision of the instance key when it last belonged to this check; 0 if it never did. */
    private long publishedRevision;

    private @Nullable CompletableFuture<Probe.Result> probe;
    private boolean writing;
    private boolean writeFailed;

    static Behavior<Command> create(ByteString id, CheckStore store, Dependencies dependencies) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> store.get(CheckStore.DEFINITIONS, id)
                .map(source -> new Check(context, timers, source, store, dependencies).start())
                .orElseGet(Behaviors::stopped)));
    }

    private Check(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            KeyValue source,
            CheckStore store,
            Dependencies dependencies) {
        this.context = context;
        this.timers = timers;
        this.id = source.getKey().substring(CheckStore.DEFINITIONS.size());
        this.store = store;
        this.dependencies = dependencies;
        this.source = source.toBuilder().clearValue().build();
        this.definition = DefinitionParser.parse(id, source.getValue());
        var state = store.get(CheckStore.STATUSES, id)
                .filter(status -> status.getModRevision() > source.getCreateRevision())
                // A changed definition keeps a passing instance published, but makes the reason of a failure obsolete.
                .flatMap(status -> CheckState.parse(status.getValue())
                        .filter(stored -> stored.passing() || status.getModRevision() > source.getModRevision()))
                .orElseGet(() -> CheckState.initial(dependencies.clock().epochMillis()));
        this.tracker = definition instanceof Definition.Valid valid
                ? new StateTracker(state, valid.successThreshold(), valid.failureThreshold())
                : new StateTracker(state, 1, 1);
    }

    private Behavior<Command> start() {
        if (definition instanceof Definition.Valid && !tracker.state().isInitial()) {
            // Spreads the probes of a new leader.
            long spreadMillis = Math.min(interval().toMillis(), PAUSE.toMillis());
            timers.startSingleTimer(
                    Due.INSTANCE, Duration.ofMillis(ThreadLocalRandom.current().nextLong(spreadMillis)));
        } else {
            context.getSelf().tell(Due.INSTANCE);
        }
        if (definition instanceof Definition.Valid) reconcile();
        dependencies.metrics().addChecks(tracker.state().passing(), 1);
        return Behaviors.receive(Command.class)
                .onAnyMessage(this::onMessage)
                .onSignal(PostStop.class, this::onStop)
                .build();
    }

    private Behavior<Command> onMessage(Command message) {
        if (!followDefinition()) return Behaviors.stopped();
        switch (message) {
            case Refresh refresh -> reconcile();
            case Due due -> onDue();
            case Probed probed -> onProbed(probed.result());
            case Written written -> onWritten(written);
        }
        return Behaviors.same();
    }

    /** Returns false if the definition is gone or different. Putting it again, e.g. with a new lease, keeps the counts. */
    private boolean followDefinition() {
        if (store.modRevision(CheckStore.DEFINITIONS, id) == source.getModRevision()) return true;
        var current = store.get(CheckStore.DEFINITIONS, id).orElse(null);
        if (current == null) {
            if (publishedRevision != 0 && store.instanceRevision(id) != 0) store.remove(id, publishedRevision);
            return false;
        }
        boolean same = current.getCreateRevision() == source.getCreateRevision()
                && DefinitionParser.parse(id, current.getValue()).equals(definition);
        source = current.toBuilder().clearValue().build();
        return same;
    }

    private void onDue() {
        switch (definition) {
            case Definition.Invalid invalid -> onResult(new Probe.Result(Probe.Verdict.REJECTED, invalid.reason()));
            case Definition.Valid valid -> {
                var self = context.getSelf();
                probe = dependencies.prober().probe(valid.probe());
                probe.thenAccept(result -> self.tell(new Probed(result)));
            }
        }
    }

    private void onProbed(Probe.Result result) {
        probe = null;
        dependencies.metrics().onProbe(result.passed());
        onResult(result);
    }

    private void onResult(Probe.Result result) {
        var before = tracker.state();
        tracker.record(result, dependencies.clock().epochMillis());
        if (!tracker.state().equals(before)) {
            dependencies.metrics().addChecks(before.passing(), -1);
            dependencies.metrics().addChecks(tracker.state().passing(), 1);
            if (result.verdict() == Probe.Verdict.REJECTED) warn("rejected", "is rejected", result.output());
        }
        writeFailed = false;
        reconcile();
        timers.startSingleTimer(Due.INSTANCE, interval());
    }

    /** Writes the state unless the keys agree with it, which also repairs keys that a client has changed. */
    private void reconcile() {
        if (writing || writeFailed) return;
        var state = tracker.state();
        long instanceRevision = store.instanceRevision(id);
        boolean stored = store.get(CheckStore.STATUSES, id)
                .filter(status -> status.getValue().equals(state.toJson())
                        && status.getLease() == source.getLease()
                        && status.getModRevision() > source.getCreateRevision()
                        && instanceRevision == (state.passing() ? status.getModRevision() : 0))
                .isPresent();
        if (stored) {
            publishedRevision = instanceRevision;
            return;
        }
        writing = true;
        var self = context.getSelf();
        store.write(id, source.getModRevision(), source.getLease(), state)
                .thenAccept(outcome -> self.tell(new Written(state, outcome)));
    }

    private void onWritten(Written written) {
        writing = false;
        if (written.outcome() instanceof Outcome.Failure failure) {
            // A result that arrived meanwhile need not wait for the next one.
            writeFailed = written.state().equals(tracker.state());
            dependencies.metrics().onWriteFailed();
            var detail = failure.detail().isEmpty() ? "" : ": " + failure.detail();
            warn("write", "cannot store its state", failure.error().text() + detail);
            // NOSPACE and quotas reject puts, but a failing instance must still leave.
            if (!written.state().passing() && store.instanceRevision(id) != 0)
                store.withdraw(id, source.getModRevision());
        }
        reconcile();
    }

    private Behavior<Command> onStop(Signal signal) {
        if (probe != null) probe.cancel(false);
        dependencies.metrics().addChecks(tracker.state().passing(), -1);
        return Behaviors.same();
    }

    private Duration interval() {
        return definition instanceof Definition.Valid valid ? valid.interval() : PAUSE;
    }

    private void warn(String subject, String what, String reason) {
        var text = "health check " + TextFormat.escapeBytes(id) + " " + what + ": " + reason;
        dependencies.warnings().warn(subject, text);
    }
}
