package io.actd.extensions.standby;

import io.actd.actors.supervision.Supervision;
import io.actd.extensions.api.TerminalText;
import io.actd.extensions.standby.StandbyTask.Job;
import io.actd.extensions.standby.StandbyTask.Pause;
import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The standby on one member. It has one behavior for each phase of the replicated state, and enters the next when the
 * epoch or the leader changes. A behavior starts the {@link StandbyTask}s of its phase, most of them only on the
 * leader, and decides what their failures mean. The leader also lets all members know its problems.
 *
 * <p>The actor keeps nothing that the applied state lacks, so it restarts after an exception, and its tasks with it.
 */
final class Standby {
    /** Messages to the actor. */
    sealed interface Command {}

    /** From a call: runs a command of the operator, and completes {@code notes} with what it has to say. */
    record Change(StandbyChangeRequest request, CompletableFuture<List<String>> notes) implements Command {}

    /** From a task: it works, or its attempt has ended with this failure. */
    record TaskReport(
            ActorRef<StandbyTask.Command> task, @Nullable Throwable failure) implements Command {}

    /** An update has been applied, or it is time to look at the leader and at the timeouts. */
    private record Check() implements Command {}

    private record Published() implements Command {}

    private record ChangeEnded() implements Command {}

    /** @param term in which this member leads, and has applied all earlier entries; 0 if it does not */
    private record View(Phase phase, long epoch, long term) {}

    private static final Logger log = LoggerFactory.getLogger(Standby.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);
    private static final String PROBE = "probe";
    private static final String REPLICATOR = "replicator";
    private static final String USER_COPIER = "user-copier";

    private static final String NO_AUTH = "the source has no authentication, so the standby refuses clients and"
            + " a takeover: enable authentication on the source, or restart the standby without --root-password-file";

    private final ActorContext<Command> context;
    private final LocalMember member;
    private final StandbyReset reset;
    private final Map<ActorRef<StandbyTask.Command>, String> tasks = new LinkedHashMap<>();
    private final TaskFailures failures = new TaskFailures();

    /** Keeps the applier from sending more than one {@link Check} at a time. */
    private final AtomicBoolean isCheckQueued = new AtomicBoolean();

    private final Runnable onUpdate;
    private View view = new View(Phase.UNRECOGNIZED, 0, 0);
    private Replicator replicator = new Replicator();
    private long spawnedTasks;
    private boolean isPublishing;
    private @Nullable Change change;
    private @Nullable ActorRef<StandbyTask.Command> changeTask;

    static Behavior<Command> create(LocalMember member, StandbyReset reset) {
        Behavior<Command> standby = Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Check(), CHECK_INTERVAL);
            return new Standby(context, member, reset).onCheck();
        }));
        return Supervision.restartSlowly(standby, member.environment.failpoints());
    }

    private Standby(ActorContext<Command> context, LocalMember member, StandbyReset reset) {
        this.context = context;
        this.member = member;
        this.reset = reset;
        var self = context.getSelf();
        var isQueued = isCheckQueued;
        this.onUpdate = () -> {
            if (!isQueued.getAndSet(true)) self.tell(new Check());
        };
    }

    // The phases.

    private Behavior<Command> enter(View previous) {
        boolean isSameLeader = view.term() != 0 && view.term() == previous.term();
        boolean goesOnFollowing = isSameLeader && StandbyTable.follows(view.phase());
        stopTasks(name -> !(name.equals(REPLICATOR) && goesOnFollowing));
        if (!StandbyTable.acceptsWrites(view.phase())) {
            start(PROBE, 0, Pause.SHORT, attempt -> member.sourceRevision.probe(attempt.source));
            start("port-guard", 0, Pause.SHORT, attempt -> attempt.source.onAnyMember(member.ports::check));
        }
        return switch (view.phase()) {
            case NONE -> starting();
            case SEEDING -> seeding();
            case FOLLOWING -> following();
            case STOPPED -> stopped();
            case CLEARING -> clearing();
            case FENCING -> fencing(isSameLeader);
            case ABORTING -> aborting();
            case PROMOTED -> promoted();
            case FINISHED, UNRECOGNIZED -> inPhase();
        };
    }

    private Behavior<Command> starting() {
        lead("starter", Pause.SHORT, this::beginSeeding);
        return inPhase();
    }

    private Behavior<Command> seeding() {
        lead("seeder", Pause.SHORT, attempt -> new Seeder(attempt).seed());
        liftLateFences();
        return inPhase();
    }

    private Behavior<Command> following() {
        var routine = new RoutineChecks(replicate());
        lead(USER_COPIER, Pause.SHORT, routine::followUsers);
        lead("poller", Pause.PROPORTIONAL, routine::poll);
        lead("verifier", Pause.PROPORTIONAL, routine::verifyIfDue);
        liftLateFences();
        return inPhase((task, failure) -> {
            if (failure instanceof StandbyException.Diverged) {
                publish(StandbyState.newBuilder().setPhase(Phase.STOPPED).setProblem(StandbyException.reason(failure)));
            } else if (task.equals(USER_COPIER)
                    && (failure instanceof StandbyException || failure instanceof UncheckedIOException)) {
                publishOutdatedUsers();
            } else {
                publishIfRejected(failure);
            }
        });
    }

    private Behavior<Command> stopped() {
        log.error("the standby has stopped: {}", member.state().getProblem());
        liftLateFences();
        return inPhase((task, failure) -> {
            if (task.equals(PROBE) && failure == null && member.state().getUsersOutdated()) {
                publish(StandbyState.newBuilder().setUsersOutdated(false));
            } else {
                publishIfRejected(failure);
            }
        });
    }

    private Behavior<Command> clearing() {
        if (member.api.disk().incarnation().id() == member.state().getClearedIncarnation()) return starting();
        start("resetter", 0, Pause.SHORT, reset::requestAndReopen);
        return inPhase();
    }

    /** A takeover that was interrupted is aborted, because the checks of its operator may be long out of date. */
    private Behavior<Command> fencing(boolean isJustRequested) {
        replicate();
        var mayFence = new AtomicBoolean(isJustRequested);
        lead(
                "takeover",
                Pause.SHORT,
                attempt -> mayFence.getAndSet(false)
                        ? new Takeover(attempt).fenceAndOpen()
                        : new Takeover(attempt).abort("the leader of the standby has changed or restarted"));
        return inPhase();
    }

    private Behavior<Command> aborting() {
        replicate();
        lead("takeover", Pause.SHORT, attempt -> new Takeover(attempt).unfence());
        return inPhase((task, failure) -> publishIfRejected(failure));
    }

    private Behavior<Command> promoted() {
        member.environment.failpoints().hit("standby-after-promotion");
        lead("poller", Pause.PROPORTIONAL, attempt -> new Takeover(attempt).watchFormerSource());
        return inPhase();
    }

    private CompletionStage<?> beginSeeding(Attempt attempt) {
        var proposer = attempt.newProposer();
        // A new cluster that fails these checks stays an empty, ordinary one.
        var checked = proposer.state.getPhase() == Phase.NONE ? member.startChecks.firstContact() : Stages.done();
        return attempt.await(checked)
                .thenCompose(done -> proposer.commit(StandbyState.newBuilder()
                        .setPhase(Phase.SEEDING)
                        .setSource(member.settings.source())
                        .setFenceId(proposer.state.getFenceId())));
    }

    /** The replicator goes on through a takeover, so that the pause of the writes does not include a new watch. */
    private Replicator replicate() {
        if (!tasks.containsValue(REPLICATOR)) {
            replicator = new Replicator();
            lead(REPLICATOR, Pause.SHORT, replicator::follow);
        }
        return replicator;
    }

    /** The request that raises a fence may arrive at any time after its takeover was aborted. */
    private void liftLateFences() {
        if (member.state().getFenceId() == 0) return;
        long epoch = view.epoch();
        lead("fence-lifter", Pause.SHORT, attempt -> new Fence(attempt).liftBefore(epoch));
    }

    // What all phases have in common.

    private Behavior<Command> inPhase() {
        return inPhase((task, failure) -> {});
    }

    /** @param onReport gets the name of a task, and its failure or null */
    private Behavior<Command> inPhase(BiConsumer<String, @Nullable Throwable> onReport) {
        return Behaviors.receive(Command.class)
                .onMessage(Check.class, check -> onCheck())
                .onMessage(TaskReport.class, report -> onTaskReport(report, onReport))
                .onMessage(Published.class, published -> onPublished())
                .onMessage(Change.class, this::onChange)
                .onMessage(ChangeEnded.class, ended -> onChangeEnded())
                .onSignal(PreRestart.class, signal -> onStop())
                .onSignal(PostStop.class, signal -> onStop())
                .build();
    }

    private Behavior<Command> onCheck() {
        isCheckQueued.set(false);
        StandbyTable.of(member.api.state().current()).setListener(onUpdate); // a snapshot replaces the table
        member.conditions.check();
        var state = member.state();
        var previous = view;
        view = new View(state.getPhase(), state.getEpoch(), leaderTerm());
        if (view.equals(previous)) {
            publishProblem(state);
            return Behaviors.same();
        }
        if (view.phase() != previous.phase() && view.phase() != Phase.NONE) {
            var phase = StandbyTable.name(view.phase());
            log.info("the phase of the standby of {} is {}", state.getSource(), phase, TerminalText.SHOWN);
        }
        return enter(previous);
    }

    private long leaderTerm() {
        var raft = member.api.status();
        var applied = member.api.state();
        boolean leads = raft.isLeader()
                && applied.appliedTerm() == raft.term()
                && applied.members().allows(Feature.STANDBY);
        return leads ? raft.term() : 0;
    }

    private void lead(String name, Pause pause, Function<Attempt, CompletionStage<?>> work) {
        if (view.term() != 0) start(name, view.term(), pause, work);
    }

    private void start(String name, long term, Pause pause, Function<Attempt, CompletionStage<?>> work) {
        if (!member.settings.isEnabled()) return;
        long epoch = view.epoch();
        // The epoch may have ended since this actor has last looked.
        Function<Attempt, CompletionStage<?>> inEpoch = attempt ->
                name.equals(REPLICATOR) || member.state().getEpoch() == epoch ? work.apply(attempt) : Stages.done();
        tasks.put(spawn(new Job(name, term, pause, inEpoch)), name);
    }

    private ActorRef<StandbyTask.Command> spawn(Job job) {
        var task = context.spawn(
                StandbyTask.create(member, job, context.getSelf()),
                "standby-" + job.name() + "-" + spawnedTasks++,
                LocalMember.DISPATCHER);
        context.watch(task);
        return task;
    }

    private void stopTasks(Predicate<String> names) {
        for (var task : List.copyOf(tasks.keySet())) {
            var name = tasks.get(task);
            if (name == null || !names.test(name)) continue;
            tasks.remove(task);
            failures.record(name, null);
            stop(task);
        }
    }

    private void stop(ActorRef<StandbyTask.Command> task) {
        context.unwatch(task);
        context.stop(task);
    }

    private Behavior<Command> onTaskReport(TaskReport report, BiConsumer<String, @Nullable Throwable> onReport) {
        var name = tasks.get(report.task());
        if (name == null) return Behaviors.same();
        failures.record(name, report.failure());
        onReport.accept(name, report.failure());
        return Behaviors.same();
    }

    // The leader's part of the replicated state.

    private void publishIfRejected(@Nullable Throwable failure) {
        if (failure instanceof SourceException call && call.kind() == SourceFailure.REJECTED) publishOutdatedUsers();
    }

    private void publishOutdatedUsers() {
        if (member.state().getUsersOutdated()) return;
        publish(StandbyState.newBuilder().setUsersOutdated(true));
    }

    private void publishProblem(StandbyState state) {
        var phase = state.getPhase();
        if (phase == Phase.NONE || phase == Phase.STOPPED || phase == Phase.FINISHED) return;
        boolean lacksAuth = phase == Phase.FOLLOWING
                && member.settings.requiresAuth()
                && !member.api.state().auth().enabled();
        var problem = failures.problem().orElse(lacksAuth ? NO_AUTH : "");
        var source = member.settings.source();
        if (problem.equals(state.getProblem()) && source.equals(state.getSource())) return;
        if (publish(StandbyState.newBuilder().setProblem(problem).setSource(source)) && !problem.isEmpty()) {
            log.warn("the standby has a problem: {}", problem);
        }
    }

    /** Returns whether it has proposed the change. One that is dropped or fails comes up again with its cause. */
    private boolean publish(StandbyState.Builder change) {
        if (view.term() == 0 || isPublishing || !member.settings.isEnabled()) return false;
        isPublishing = true;
        var update = StandbyUpdate.newBuilder().setEpoch(view.epoch()).setState(change);
        var self = context.getSelf();
        member.propose(update.build(), view.term())
                .exceptionallyCompose(
                        failure -> member.delay(StandbyTask.MIN_PAUSE).thenApply(paused -> null))
                .thenRun(() -> self.tell(new Published()));
        return true;
    }

    private Behavior<Command> onPublished() {
        isPublishing = false;
        return Behaviors.same();
    }

    // The commands of the operator.

    private Behavior<Command> onChange(Change next) {
        if (change != null && !change.notes().isDone()) {
            next.notes().completeExceptionally(refusal("this member is running another command"));
            return Behaviors.same();
        }
        onChangeEnded();
        change = next;
        changeTask = spawn(new Job("command", 0, Pause.FOREVER, attempt -> run(attempt, next)));
        var self = context.getSelf();
        next.notes().whenComplete((notes, failure) -> self.tell(new ChangeEnded()));
        return Behaviors.same();
    }

    private static CompletionStage<?> run(Attempt attempt, Change change) {
        var request = change.request();
        AutoCloseable ifInterrupted =
                () -> change.notes().completeExceptionally(refusal("the command was interrupted"));
        return attempt.using(ifInterrupted, same -> Stages.start(() -> new OperatorCommand(attempt, request).run())
                .whenComplete((notes, failure) -> {
                    if (failure == null) {
                        notes.forEach(log::info);
                        change.notes().complete(notes);
                    } else {
                        var reason = StandbyException.reason(failure);
                        log.warn("the command {} of the standby has failed: {}", request.getAction(), reason);
                        change.notes().completeExceptionally(refusal(reason));
                    }
                }));
    }

    private static RequestException refusal(String reason) {
        return new RequestException(EtcdError.STANDBY_FAILED, reason);
    }

    private Behavior<Command> onChangeEnded() {
        if (change == null || changeTask == null || !change.notes().isDone()) return Behaviors.same();
        stop(changeTask);
        change = null;
        changeTask = null;
        return Behaviors.same();
    }

    private Behavior<Command> onStop() {
        if (change != null) change.notes().completeExceptionally(new RequestException(EtcdError.STOPPED));
        return Behaviors.same();
    }
}
