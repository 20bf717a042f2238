package io.actd.extensions.standby;

import io.actd.actors.member.MemberApi;
import io.actd.extensions.OpenedMember;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.GoDuration;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.requests.maintenance.HealthRead;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.DispatcherSelector;

/** The member in this process, as the blocking tasks of a standby use it. Thread-safe. */
final class LocalMember {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    final OpenedMember opened;
    final MemberApi api;
    final StandbySettings settings;
    final Environment environment;
    final SourceChecks checks;

    /** Held while a task copies the users, so that the member stores only one snapshot of the source at a time. */
    final Object usersLock = new Object();

    private volatile boolean closed;

    LocalMember(OpenedMember opened, StandbySettings settings, Environment environment) {
        this.opened = opened;
        this.api = opened.api();
        this.settings = settings;
        this.environment = environment;
        this.checks = new SourceChecks(opened.config(), environment);
    }

    StandbyState state() {
        return StandbyTable.of(api.state().current()).state();
    }

    /** Like {@link #state}, but a new cluster counts as seeding even before its log says so. */
    StandbyState visibleState() {
        var state = state();
        if (state.getPhase() != Phase.NONE || !settings.isEnabled()) return state;
        return state.toBuilder()
                .setPhase(Phase.SEEDING)
                .setSource(settings.source())
                .build();
    }

    MvccStore store() {
        return api.state().store();
    }

    long revision() {
        return api.state().appliedRevision();
    }

    long nanoTime() {
        return environment.clock().nanoTime();
    }

    Duration since(long startNanos) {
        return Duration.ofNanos(nanoTime() - startNanos);
    }

    Executor executor() {
        return opened.system().dispatchers().lookup(DispatcherSelector.fromConfig("actd.standby-dispatcher"));
    }

    /** Waits until this member has applied all that its own cluster has committed. */
    void catchUp() {
        join(opened.processor().call(new HealthRead(false), 0, RangeResponse.class));
    }

    /** Waits for a result of the member, which may never come if the member stops. */
    <T> T join(CompletionStage<T> result) {
        var future = result.toCompletableFuture();
        var completed = new CountDownLatch(1);
        future.whenComplete((value, failure) -> completed.countDown());
        while (!future.isDone()) {
            requireOpen();
            environment.clock().await(completed, Duration.ofSeconds(1));
        }
        return future.join();
    }

    /** Returns whether the condition has come true within this time. */
    boolean await(Duration timeout, BooleanSupplier condition) {
        for (long start = nanoTime();
                !condition.getAsBoolean();
                environment.clock().pause(POLL_NANOS)) {
            requireOpen();
            if (since(start).compareTo(timeout) > 0) return false;
        }
        return true;
    }

    void pause(Duration time) {
        join(opened.processor().delay(time));
    }

    /** Waits until this member has a revision of the source, or throws. */
    void awaitRevision(long wanted, Duration timeout) {
        if (await(timeout, () -> revision() >= wanted)) return;
        throw new StandbyException("the standby is at revision " + revision() + ", and has not reached the source's "
                + wanted + " within " + GoDuration.format(timeout));
    }

    void requireOpen() {
        StandbyException.throwIf(closed, "the member has stopped");
    }

    boolean isClosed() {
        return closed;
    }

    /** Ends the tasks at their next step. They are not interrupted, which would close the files that they read. */
    void close() {
        closed = true;
    }
}
