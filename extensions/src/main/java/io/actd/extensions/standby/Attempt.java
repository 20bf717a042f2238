package io.actd.extensions.standby;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of a {@link StandbyTask}. The stages that it returns complete within that actor, so their dependents need no
 * locks and may use the disk. After the attempt has ended, no further stage completes, and its resources are closed.
 */
final class Attempt {
    private static final Logger log = LoggerFactory.getLogger(Attempt.class);

    /** What an attempt reports to its actor. */
    interface Owner extends Executor {
        /** The task works, although the attempt has not ended. */
        void onProgress();

        /** A check in the background has failed, which ends the attempt. */
        void onFailure(Throwable cause);
    }

    final LocalMember member;
    final SourceClient source;

    private final long term;
    private final Owner owner;
    private final Set<AutoCloseable> resources = new LinkedHashSet<>();

    /** @param term the only term in which this member may append the updates, as its leader; 0 for any */
    Attempt(LocalMember member, long term, Owner owner) {
        this.member = member;
        this.source = member.source.completingOn(owner);
        this.term = term;
        this.owner = owner;
    }

    /** Returns a proposer for the current epoch. */
    UpdateProposer newProposer() {
        return new UpdateProposer(this, term);
    }

    void reportProgress() {
        owner.onProgress();
    }

    /** Returns a stage with the same result that completes within the actor. */
    <T> CompletionStage<T> await(CompletionStage<T> stage) {
        return stage.whenCompleteAsync((result, failure) -> {}, owner);
    }

    /** Returns whether a condition of the applied state has come true within this time. */
    CompletionStage<Boolean> await(Duration timeout, BooleanSupplier condition) {
        return await(member.conditions.await(timeout, condition));
    }

    CompletionStage<?> sleep(Duration time) {
        return await(member.delay(time));
    }

    /** Fails with this reason unless the stage completes in time. The work behind the stage goes on. */
    <T> CompletionStage<T> within(Duration timeout, String reason, CompletionStage<T> stage) {
        var result = stage.toCompletableFuture().copy();
        sleep(timeout).thenRun(() -> result.completeExceptionally(new StandbyException(reason)));
        return result;
    }

    /** Runs a step again and again, until it returns false or fails. The actor handles other messages in between. */
    CompletionStage<Void> repeat(Supplier<CompletionStage<Boolean>> step) {
        var done = new CompletableFuture<Void>();
        repeat(step, done);
        return done;
    }

    private void repeat(Supplier<CompletionStage<Boolean>> step, CompletableFuture<Void> done) {
        Stages.start(step)
                .whenCompleteAsync(
                        (continues, failure) -> {
                            if (failure != null) done.completeExceptionally(failure);
                            else if (continues) repeat(step, done);
                            else done.complete(null);
                        },
                        owner);
    }

    /** Runs a step for one item after the other. */
    <T> CompletionStage<Void> forEach(Iterable<T> items, Function<T, CompletionStage<?>> step) {
        Iterator<T> rest = items.iterator();
        return repeat(() -> rest.hasNext() ? step.apply(rest.next()).thenApply(done -> true) : Stages.of(false));
    }

    /** Runs a check at this interval until it returns false. If it throws, the attempt fails. */
    void checkEvery(Duration interval, BooleanSupplier check) {
        failIfFailed(repeat(() -> sleep(interval).thenApply(slept -> check.getAsBoolean())));
    }

    /** Ends the attempt as soon as this stage fails. */
    void failIfFailed(CompletionStage<?> stage) {
        stage.whenComplete((result, failure) -> {
            if (failure != null) owner.onFailure(failure);
        });
    }

    /** Closes a resource when the stage of {@code body} completes, or else when the attempt ends. */
    <C extends AutoCloseable, T> CompletionStage<T> using(C resource, Function<C, CompletionStage<T>> body) {
        resources.add(resource);
        return Stages.start(() -> body.apply(resource)).whenComplete((result, failure) -> close(resource));
    }

    void end() {
        List.copyOf(resources).reversed().forEach(this::close);
    }

    private void close(AutoCloseable resource) {
        try {
            if (resources.remove(resource)) resource.close();
        } catch (Exception e) {
            log.warn("the standby cannot close a file or a connection", e);
        }
    }
}
