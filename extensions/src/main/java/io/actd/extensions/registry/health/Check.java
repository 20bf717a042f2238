package io.actd.extensions.registry.health;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Runs one check: probes its target, and keeps its status and instance keys equal to its state. It starts from the
 * stored state, so neither a leader change nor a restart changes a key.
 *
 * <p>It has one probe and one write at a time, and repeats a failed read or write after the next probe. Of its keys it
 * keeps only numbers and parsed values. Confined to the {@link ServiceChecker}, which passes its events back to it.
 */
final class Check {
    sealed interface Event {}

    private record Due() implements Event {}

    private record Probed(Probe.Result result) implements Event {}

    private record Written(
            CheckState state,
            long definitionRevision,
            @Nullable TxnResponse response,
            @Nullable Throwable failure) implements Event {}

    /** What all checks of a member share. */
    record Dependencies(Prober prober, Clock clock, CheckMeters metrics, RateLimitedLogger warnings) {}

    /**
     * How often an invalid check repeats a failed write, and the longest delay of the first probe under a new leader.
     */
    private static final Duration PAUSE = Duration.ofSeconds(5);

    /** The shortest delay of the first probe, so that rewriting a definition cannot start probes at any rate. */
    private static final long SETTLE_MILLIS = 100;

    private final ServiceChecker checker;
    private final ByteString id;
    private final CheckStore store;
    private final Dependencies dependencies;
    private final Definition definition;
    private final StateTracker tracker;

    // Of the definition's key.
    private final long createRevision;
    private long modRevision;
    private long lease;

    /** The mod revision of the instance key when it last belonged to this check; 0 if it never did. */
    private long publishedRevision;

    private @Nullable CompletableFuture<Probe.Result> probe;
    private boolean writing;
    private boolean writeFailed;

    Check(ServiceChecker checker, ByteString id, KeyValue source, CheckStore store, Dependencies dependencies) {
        this.checker = checker;
        this.id = id;
        this.store = store;
        this.dependencies = dependencies;
        this.createRevision = source.getCreateRevision();
        this.modRevision = source.getModRevision();
        this.lease = source.getLease();
        this.definition = DefinitionParser.parse(id, source.getValue());
        var status = store.get(CheckStore.STATUSES, id);
        var state = CheckState.parse(status.getValue())
                // A changed definition keeps a passing instance published, but makes the reason of a failure obsolete.
                .filter(stored -> status.getModRevision() > (stored.passing() ? createRevision : modRevision))
                .orElseGet(() -> CheckState.initial(dependencies.clock().epochMillis()));
        this.tracker = definition instanceof Definition.Valid valid
                ? new StateTracker(state, valid.successThreshold(), valid.failureThreshold())
                : new StateTracker(state, 1, 1);
    }

    void start() {
        long delayMillis = SETTLE_MILLIS;
        // Spreads the probes of a new leader.
        if (definition instanceof Definition.Valid && !tracker.state().isInitial()) {
            delayMillis = ThreadLocalRandom.current()
                    .nextLong(delayMillis, Math.min(interval().toMillis(), PAUSE.toMillis()));
        }
        checker.schedule(this, new Due(), Duration.ofMillis(delayMillis));
        dependencies.metrics().addChecks(tracker.state().passing(), 1);
        if (definition instanceof Definition.Valid) reconcile();
    }

    void stop() {
        if (probe != null) probe.cancel(false);
        dependencies.metrics().addChecks(tracker.state().passing(), -1);
    }

    ByteString id() {
        return id;
    }

    long publishedRevision() {
        return publishedRevision;
    }

    /**
     * Adopts a newer revision of the check's definition key. Returns false if the definition is gone or different.
     * Putting it again, e.g. with a new lease, keeps the counts.
     */
    boolean follow(KeyValue source) {
        if (source.getModRevision() <= modRevision) return true;
        if (source.getCreateRevision() != createRevision
                || !DefinitionParser.parse(id, source.getValue()).equals(definition)) {
            return false;
        }
        modRevision = source.getModRevision();
        lease = source.getLease();
        writeFailed = false;
        reconcile();
        return true;
    }

    void onEvent(Event event) {
        switch (event) {
            case Due due -> onDue();
            case Probed probed -> onProbed(probed.result());
            case Written written -> onWritten(written);
        }
    }

    private void onDue() {
        switch (definition) {
            case Definition.Invalid invalid -> onResult(new Probe.Result(Probe.Verdict.REJECTED, invalid.reason()));
            case Definition.Valid valid -> {
                probe = dependencies.prober().probe(valid.probe());
                probe.thenAccept(result -> checker.tell(this, new Probed(result)));
            }
        }
    }

    private void onProbed(Probe.Result result) {
        probe = null;
        var metrics = dependencies.metrics();
        (result.passed() ? metrics.successes : metrics.failures).inc();
        onResult(result);
    }

    private void onResult(Probe.Result result) {
        var before = tracker.state();
        tracker.record(result, dependencies.clock().epochMillis());
        if (!tracker.state().equals(before)) {
            dependencies.metrics().addChecks(before.passing(), -1);
            dependencies.metrics().addChecks(tracker.state().passing(), 1);
            if (result.verdict() == Probe.Verdict.REJECTED) warn("is rejected", result.output());
        }
        writeFailed = false;
        checker.schedule(this, new Due(), interval());
        reconcile();
    }

    /** Writes the state unless the keys agree with it, which also repairs keys that a client has changed. */
    void reconcile() {
        if (writing || writeFailed) return;
        var state = tracker.state();
        var status = store.get(CheckStore.STATUSES, id);
        long instanceRevision = state.passing() ? status.getModRevision() : 0;
        if (status.getValue().equals(state.toJson())
                && status.getLease() == lease
                && status.getModRevision() > createRevision
                && store.instanceRevision(id) == instanceRevision) {
            publishedRevision = instanceRevision;
            return;
        }
        writing = true;
        long revision = modRevision;
        store.write(id, revision, lease, state)
                .whenComplete(
                        (response, failure) -> checker.tell(this, new Written(state, revision, response, failure)));
    }

    private void onWritten(Written written) {
        writing = false;
        var response = written.response();
        if (response == null || !response.getSucceeded()) {
            // A result or a definition that arrived meanwhile need not wait for the next probe.
            writeFailed = written.state().equals(tracker.state()) && written.definitionRevision() == modRevision;
        } else if (written.state().passing()) {
            publishedRevision = response.getHeader().getRevision();
        }
        if (written.failure() != null) {
            dependencies.metrics().failedWrites.inc();
            warn(
                    "cannot store its state",
                    String.valueOf(Throwables.getRootCause(written.failure()).getMessage()));
            // NOSPACE and quotas reject puts, but a failing instance must still leave.
            if (!written.state().passing() && store.instanceRevision(id) != 0) store.withdraw(id, modRevision);
        }
        reconcile();
    }

    private Duration interval() {
        return definition instanceof Definition.Valid valid ? valid.interval() : PAUSE;
    }

    void warn(String what, String reason) {
        dependencies.warnings().warn(what, "health check " + TextFormat.escapeBytes(id) + " " + what + ": " + reason);
    }
}
