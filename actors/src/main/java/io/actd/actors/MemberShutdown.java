package io.actd.actors;

import io.actd.actors.member.ExitReason;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.MembershipController;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The behaviors of the {@link Member} guardian while it exits. A graceful stop has four phases:
 *
 * <ol>
 *   <li>a leader transfers its leadership ({@link LeadershipHandover}), unless {@link Member.PrepareStop} has done so;
 *   <li>the WAL catches up with the applied entries;
 *   <li>new requests are rejected, and all actors stop;
 *   <li>the peers are notified, and the files are flushed and closed.
 * </ol>
 *
 * <p>If a child or the actor system terminates first, the files are closed when the guardian stops. Confined to the
 * guardian.
 */
final class MemberShutdown {
    /** The log message of every failure that makes a running member exit. */
    static final String FATAL_ERROR = "stopping the member after a fatal error";

    private static final String CLOSE_FAILED = "failed to close the store and the WAL";
    private static final Duration WAL_CHECK_INTERVAL = Duration.ofMillis(10);
    private static final int MAX_WAL_CHECKS = 1000;

    private final ActorContext<Member.Command> context;
    private final MemberFacade facade;
    private final MemberActors actors;
    private final MemberFiles files;
    private final Executor blocking;
    private final CompletableFuture<MemberApi> ready;
    private final Duration electionTimeout;
    private final List<ActorRef<Done>> requesters = new ArrayList<>();
    private ExitReason exitReason = ExitReason.STOPPED;
    private boolean prepared;

    /** @param ready failed with the cause if the member fails or is removed before it serves clients */
    MemberShutdown(
            ActorContext<Member.Command> context,
            MemberFacade facade,
            MemberActors actors,
            MemberFiles files,
            Executor blocking,
            CompletableFuture<MemberApi> ready,
            Duration electionTimeout) {
        this.context = context;
        this.facade = facade;
        this.actors = actors;
        this.files = files;
        this.blocking = blocking;
        this.ready = ready;
        this.electionTimeout = electionTimeout;
    }

    /** Makes the coming exit count as {@link ExitReason#FAILED}. */
    void recordFailure(Throwable cause) {
        exitReason = ExitReason.FAILED;
        facade.recordFailure(cause);
        ready.completeExceptionally(cause);
    }

    /** Makes the coming exit count as {@link ExitReason#REMOVED}. */
    void recordRemoval(MemberRemovedException cause) {
        exitReason = ExitReason.REMOVED;
        ready.completeExceptionally(cause);
    }

    Behavior<Member.Command> onPrepareStop(Member.PrepareStop prepare, MembershipController controller) {
        facade.reportStopping(false);
        var delay = controller.beforeStop(facade, electionTimeout, () -> facade.reportStopping(true));
        if (delay.isEmpty()) return handOverLeadership(prepare);
        context.watchWith(context.spawnAnonymous(delay.get()), new Member.StopAllowed(prepare));
        return Behaviors.same();
    }

    Behavior<Member.Command> handOverLeadership(Member.PrepareStop prepare) {
        facade.reportStopping(false);
        var ended = new Member.StopPrepared(prepare.replyTo());
        boolean started = startHandover(ended);
        prepared = true;
        return started ? Behaviors.same() : onStopPrepared(ended);
    }

    Behavior<Member.Command> onStopPrepared(Member.StopPrepared ended) {
        ended.replyTo().tell(Done.getInstance());
        return Behaviors.same();
    }

    /** Starts a graceful stop. Even a prepared member may lead, if another one that stops has chosen it meanwhile. */
    Behavior<Member.Command> onStop(Member.Stop stop) {
        requesters.add(stop.replyTo());
        var ended = new Member.HandoverEnded();
        Supplier<Behavior<Member.Command>> next = () -> awaitWal(facade.state().appliedIndex(), 0);
        return startHandover(ended) ? awaiting(ended, next) : next.get();
    }

    /** The member may have acknowledged writes that its WAL lacks (ADR 24), and its disk may be the only one that survives. */
    private Behavior<Member.Command> awaitWal(long index, int checks) {
        if (facade.state().persistedIndex() >= index || checks == MAX_WAL_CHECKS) return stopActors();
        if (checks == 0) context.getLog().info("waiting for the WAL to sync the applied entries");
        var check = new Member.CheckWal();
        context.scheduleOnce(WAL_CHECK_INTERVAL, context.getSelf(), check);
        return awaiting(check, () -> awaitWal(index, checks + 1));
    }

    private Behavior<Member.Command> awaiting(Member.Command message, Supplier<Behavior<Member.Command>> next) {
        return Behaviors.receive(Member.Command.class)
                .onMessageEquals(message, next::get)
                .onMessage(Member.Stop.class, this::onRepeatedStop)
                .onSignal(Terminated.class, this::onChildTerminated)
                .onSignal(PostStop.class, this::onPostStop)
                .onAnyMessage(ignored -> Behaviors.same())
                .build();
    }

    private Behavior<Member.Command> onRepeatedStop(Member.Stop stop) {
        requesters.add(stop.replyTo());
        return Behaviors.same();
    }

    /** Returns false if there is no leadership to transfer. */
    private boolean startHandover(Member.Command whenEnded) {
        boolean alone = facade.state().membership().voters().stream().allMatch(voter -> voter == facade.memberId());
        if (!alone && facade.status().isLeader()) {
            context.watchWith(context.spawnAnonymous(LeadershipHandover.create(facade, electionTimeout)), whenEnded);
            return true;
        }
        if (prepared) return false;
        if (alone) context.getLog().info("skipped leadership transfer for single voting member cluster");
        else context.getLog().info("skipped leadership transfer; local server is not leader");
        return false;
    }

    /** Stops all actors without a leadership transfer, and closes the files once none of them can write any more. */
    Behavior<Member.Command> stopActors() {
        facade.close();
        for (var child : context.getChildren()) context.stop(child);
        if (context.getChildren().isEmpty()) return closeFiles();
        for (var child : context.getChildren()) {
            context.unwatch(child); // a handover is watched with a message of its own
            context.watch(child);
        }
        return Behaviors.receive(Member.Command.class)
                .onSignal(Terminated.class, signal -> context.getChildren().isEmpty() ? closeFiles() : Behaviors.same())
                .onMessage(Member.Stop.class, this::onRepeatedStop)
                .onAnyMessage(ignored -> Behaviors.same())
                .build();
    }

    private Behavior<Member.Command> closeFiles() {
        actors.announceLeaving();
        context.pipeToSelf(
                CompletableFuture.runAsync(files::close, blocking), (done, failure) -> new Member.FilesClosed(failure));
        return Behaviors.receive(Member.Command.class)
                .onMessage(Member.FilesClosed.class, this::onFilesClosed)
                .onMessage(Member.Stop.class, this::onRepeatedStop)
                .onAnyMessage(ignored -> Behaviors.same())
                .onSignal(Terminated.class, late -> Behaviors.same())
                .build();
    }

    private Behavior<Member.Command> onFilesClosed(Member.FilesClosed closed) {
        if (closed.failure() != null) context.getLog().error(CLOSE_FAILED, closed.failure());
        facade.recordExit(exitReason);
        for (var requester : requesters) requester.tell(Done.getInstance());
        return Behaviors.stopped();
    }

    /** Stops the guardian because a child has terminated unexpectedly. */
    Behavior<Member.Command> onChildTerminated(Terminated signal) {
        var cause = signal instanceof ChildFailed failed ? failed.getCause() : null;
        var failure =
                new IllegalStateException("actor " + signal.getRef().path().name() + " terminated", cause);
        context.getLog().error(FATAL_ERROR, failure);
        facade.close();
        recordFailure(failure);
        // Pekko would unwatch them in random order, which would make simulations unrepeatable.
        for (var child : context.getChildren()) context.unwatch(child);
        return Behaviors.stopped();
    }

    /** Closes the files when the guardian stops without a graceful stop. All children have terminated by then. */
    Behavior<Member.Command> onPostStop(PostStop signal) {
        facade.close();
        try {
            files.close();
        } catch (RuntimeException e) {
            // Usually the same cause as the member's failure. The WAL has everything that could not be flushed.
            context.getLog().error(CLOSE_FAILED, e);
        }
        facade.recordExit(exitReason);
        return Behaviors.same();
    }
}
