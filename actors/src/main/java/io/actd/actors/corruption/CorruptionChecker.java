package io.actd.actors.corruption;

import io.actd.actors.corruption.HashComparison.Corrupt;
import io.actd.actors.corruption.HashComparison.Equal;
import io.actd.actors.corruption.HashComparison.Undecided;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage.CorruptionCheck;
import io.actd.actors.peer.PeerMessage.HashMismatch;
import io.actd.actors.peer.PeerMessage.HashRequest;
import io.actd.actors.peer.PeerMessage.HashResponse;
import io.actd.actors.peer.PeerMessage.SnapshotRequest;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.raft.RaftNode;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.identity.MemberIds;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Schedules store comparisons and acts on their verdicts. {@link HashCollector} gathers the members' hashes,
 * {@link HashResponder} computes this member's, and {@link StoreRepairer} replaces a corrupt store.
 *
 * <p>Senders: peers send {@link FromPeer}, and the guardian sends {@link CheckBeforeServing}.
 *
 * <p>Limits: one request per member, one comparison and one hash at a time. Hashing uses a tenth of a thread, and more
 * only while a member waits for the result before it serves clients. It blocks, so the actor runs on the dispatcher for
 * long reads.
 *
 * <p>On failure: restarted. A running comparison is lost, but a corrupt store stays marked.
 */
public final class CorruptionChecker extends AbstractMatchingBehavior<CorruptionChecker.Command> {
    /** Messages to the checker. */
    public sealed interface Command {}

    /** A peer's message about its own store or this member's. */
    public record FromPeer(CorruptionCheck message) implements Command {}

    /**
     * Compares the stores, and replaces the local one if it is corrupt (spec OP-101).
     *
     * @param whenDone called once, with false if the stores differ and no hash has a majority; must not block
     */
    public record CheckBeforeServing(Consumer<Boolean> whenDone) implements Command {}

    private enum Tick implements Command {
        COMPARE_STORES,
        COMPARE_COMPACTIONS,
        /** Repeats while a comparison, a hash request or a repair is pending. */
        POLL,
        HASH_STEP,
        /** A read, a scrub or a defragmentation may have found damaged data. */
        READ_FAILURE
    }

    private record Damage(String reason) implements Command {}

    private record SnapshotOpened(SnapshotReceiver.OpenResponse response) implements Command {}

    /** The member's interfaces and actors that the checker uses, and its settings. */
    public record Dependencies(
            MemberApi member,
            PeerTransport peers,
            ActorRef<RaftNode.Command> raftNode,
            ActorRef<SnapshotReceiver.Command> receiver,
            Clock clock,
            CorruptionCheckSettings checks) {}

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Delay before the next comparison, if a compaction invalidated the last one. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    /** Pause after a hash step, as a multiple of the step's duration. */
    private static final int PAUSE_FACTOR = 9;

    private static final String OUTVOTED = "its hash differs from the majority's";

    private final TimerScheduler<Command> timers;
    private final Dependencies dependencies;
    private final MemberApi member;
    private final HashCollector collector;
    private final HashResponder responder;
    private final StoreRepairer repairer;
    private long lastComparedCompaction;

    /** The callback of a pending {@link CheckBeforeServing}. */
    private @Nullable Consumer<Boolean> initialCheck;

    /** Creates the behavior, which should run on {@link #dispatcher} and be restarted on failure. */
    public static Behavior<Command> create(Dependencies dependencies) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new CorruptionChecker(context, timers, dependencies)));
    }

    /** Returns the dispatcher for this actor, which blocks. */
    public static DispatcherSelector dispatcher() {
        return DispatcherSelector.fromConfig("actd.reads-dispatcher");
    }

    private CorruptionChecker(
            ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context);
        context.setLoggerName(CorruptionChecker.class); // otherwise the logger is named after the timer scheduler
        this.timers = timers;
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.collector = new HashCollector(member, dependencies.peers(), dependencies.clock());
        this.responder = new HashResponder(member, dependencies.clock(), this::send);
        this.repairer = new StoreRepairer(
                dependencies, context.messageAdapter(SnapshotReceiver.OpenResponse.class, SnapshotOpened::new));
        repeat(Tick.COMPARE_STORES, dependencies.checks().periodicInterval());
        repeat(Tick.COMPARE_COMPACTIONS, dependencies.checks().compactHashInterval());
        if (member.state().isCorrupt()) schedulePoll();
        var self = context.getSelf();
        member.state().setReadFailureListener(() -> self.tell(Tick.READ_FAILURE));
        self.tell(Tick.READ_FAILURE); // a defragmentation may have started before this actor
    }

    private void repeat(Tick tick, Duration interval) {
        if (interval.isPositive()) timers.startTimerWithFixedDelay(tick, interval);
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case FromPeer(HashRequest request) -> onHashRequest(request);
            case FromPeer(HashResponse response) -> onHashResponse(response);
            case FromPeer(HashMismatch mismatch) -> onCorrupt(OUTVOTED);
            case FromPeer(SnapshotRequest request) ->
                dependencies.raftNode().tell(new RaftNode.SendSnapshot(request.from()));
            case CheckBeforeServing check -> onCheckBeforeServing(check);
            case SnapshotOpened(SnapshotReceiver.Opened opened) ->
                dependencies.raftNode().tell(new RaftNode.ReplaceStore(opened.snapshot()));
            case SnapshotOpened(SnapshotReceiver.Unavailable unavailable) -> {} // the next poll retries
            case Tick.COMPARE_STORES -> compareStores();
            case Tick.COMPARE_COMPACTIONS -> compareCompactions();
            case Tick.POLL -> poll();
            case Tick.HASH_STEP -> onHashStep();
            case Tick.READ_FAILURE -> onReadFailure();
            case Damage(String reason) -> onDamage(reason);
        }
        return this;
    }

    /** If the checker fails, the member serves clients as it would without the check. */
    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PreRestart) completeInitialCheck(true);
        return this;
    }

    private void onHashRequest(HashRequest request) {
        responder.add(request);
        poll();
    }

    private void send(HashResponse response) {
        if (response.to() == member.memberId()) onHashResponse(response);
        else dependencies.peers().send(response);
    }

    private void onHashResponse(HashResponse response) {
        collector.onResponse(response);
        concludeIfComplete();
    }

    private void onCheckBeforeServing(CheckBeforeServing check) {
        var store = member.state().store();
        initialCheck = check.whenDone();
        if (!member.state().isCorrupt() && !compare(store.revision(), store.compactedRevision(), true))
            completeInitialCheck(true);
        else schedulePoll();
    }

    private void compareStores() {
        if (!member.status().isLeader()) return;
        var store = member.state().store();
        compare(store.revision(), store.compactedRevision(), false);
    }

    private void compareCompactions() {
        if (!repairer.alarmsOfFormerVoters().isEmpty()) compareStores();
        var last = member.state().store().lastCompactionHash();
        if (last.isEmpty() || !member.status().isLeader()) return;
        long revision = last.get().hashRevision();
        if (revision == lastComparedCompaction || !compare(revision, last.get().compactRevision(), false)) return;
        lastComparedCompaction = revision;
    }

    /** Starts a comparison; returns false if that is not possible now. */
    private boolean compare(long revision, long compactedRevision, boolean urgent) {
        if (!collector.start(revision, compactedRevision, urgent)) return false;
        onHashRequest(new HashRequest(member.memberId(), member.memberId(), revision, compactedRevision, urgent));
        return true;
    }

    private void concludeIfComplete() {
        var comparison = collector.pollCompleted();
        if (comparison == null) return;
        responder.cancel(member.memberId());
        switch (comparison.verdict()) {
            case Equal equal -> completeInitialCheck(true);
            case Corrupt(Set<Long> members) -> onOutvoted(members, comparison);
            case Undecided(Set<Long> members) -> onUndecided(members, comparison);
        }
        getContext().getLog().info("finished peer corruption check"); // spec OP-102
        if (member.status().isLeader() && comparison.hasMajority() && comparison.votersAgree())
            repairer.alarmsOfFormerVoters().forEach(repairer::clearAlarm);
        // A compaction ran before this member's own hash was complete.
        if (!comparison.isKnown(member.memberId()) && !member.state().isCorrupt())
            timers.startSingleTimer("retry", Tick.COMPARE_STORES, RETRY_DELAY);
    }

    private void onOutvoted(Set<Long> members, HashComparison comparison) {
        for (long corrupt : members) {
            getContext()
                    .getLog()
                    .error("the data of member {} is corrupt; hashes at {}", MemberIds.hex(corrupt), comparison);
            if (corrupt == member.memberId()) onCorrupt(OUTVOTED);
            else dependencies.peers().send(new HashMismatch(member.memberId(), corrupt, comparison.revision()));
        }
        if (!members.contains(member.memberId())) completeInitialCheck(true);
    }

    private void onUndecided(Set<Long> members, HashComparison comparison) {
        getContext().getLog().error("found data inconsistency with peers; hashes at {}", comparison);
        // The alarm of spec OP-102 names one member, that of OP-103 none.
        boolean ofCompaction = comparison.revision() == lastComparedCompaction;
        boolean onlyReplicasDiffer = member.state().members().rules().hasReplicas() && comparison.votersAgree();
        if (initialCheck == null && !onlyReplicasDiffer)
            repairer.raiseAlarm(ofCompaction ? 0 : Collections.min(members));
        completeInitialCheck(false);
    }

    private void onReadFailure() {
        var reason = member.state().takeReadFailure();
        if (reason != null) onDamage(reason);
    }

    private void onDamage(String reason) {
        // The only voter reacts with an alarm, which would be lost before it has elected itself.
        if (repairer.isOnlyVoter() && !member.status().hasLeader())
            timers.startSingleTimer(Damage.class, new Damage(reason), POLL_INTERVAL);
        else onCorrupt(reason);
    }

    private void onCorrupt(String reason) {
        repairer.start(reason);
        poll();
    }

    private void completeInitialCheck(boolean consistent) {
        if (initialCheck != null) initialCheck.accept(consistent);
        initialCheck = null;
    }

    private void poll() {
        collector.poll(initialCheck != null);
        responder.poll();
        if (responder.isHashing() && !timers.isTimerActive(Tick.HASH_STEP))
            getContext().getSelf().tell(Tick.HASH_STEP);
        concludeIfComplete();
        if (repairer.poll()) completeInitialCheck(true);
        if (collector.isRunning() || responder.hasRequests() || repairer.isRunning()) schedulePoll();
    }

    private void schedulePoll() {
        if (!timers.isTimerActive(Tick.POLL)) timers.startSingleTimer(Tick.POLL, POLL_INTERVAL);
    }

    private void onHashStep() {
        var clock = dependencies.clock();
        long startNanos = clock.nanoTime();
        try {
            responder.step();
        } catch (UncheckedIOException e) {
            getContext().getLog().error("failed to read the store while hashing it", e);
            responder.failAll();
            onCorrupt("it cannot be read");
            return;
        }
        if (!responder.isHashing()) {
            poll();
            return;
        }
        long pauseNanos = responder.isUrgent() ? 1 : PAUSE_FACTOR * (clock.nanoTime() - startNanos);
        timers.startSingleTimer(Tick.HASH_STEP, Duration.ofNanos(Math.max(1, pauseNanos)));
    }
}
