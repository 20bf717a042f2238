package io.actd.actors.corruption;

import io.actd.actors.corruption.HashComparison.Corrupt;
import io.actd.actors.corruption.HashComparison.Equal;
import io.actd.actors.corruption.HashComparison.Undecided;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.peer.PeerProto.Envelope;
import io.actd.protocol.peer.PeerProto.HashMismatch;
import io.actd.protocol.peer.PeerProto.HashRequest;
import io.actd.protocol.peer.PeerProto.HashResponse;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules store comparisons and acts on their verdicts. {@link HashCollector} gathers the members' hashes,
 * {@link HashResponder} computes this member's, and {@link RevisionComparison} compares their revisions. A store that
 * differs from the majority is marked as corrupt, and Raft has it replaced.
 *
 * <p>Senders: peers send {@link Requested}, {@link Outvoted} and {@link Revisions}, and the guardian sends
 * {@link CheckBeforeServing}.
 *
 * <p>Limits: one request per member, one comparison and one hash at a time. Hashing uses a tenth of a thread, and more
 * only while a member waits for the result before it serves clients. It blocks, so the actor runs on the dispatcher for
 * long reads.
 *
 * <p>On failure: restarted. A running comparison is lost, but a corrupt store stays marked.
 */
public final class CorruptionChecker extends AbstractTimerBehavior<CorruptionChecker.Command> {
    /** The dispatcher for this actor, which blocks. */
    public static final DispatcherSelector DISPATCHER = DispatcherSelector.fromConfig("actd.reads-dispatcher");

    private static final Logger log = LoggerFactory.getLogger(CorruptionChecker.class);

    /** Messages to the checker. */
    public sealed interface Command {}

    /** A peer asks for the hash of this member's store. */
    public record Requested(long peer, HashRequest request) implements Command {}

    /** A peer has found that this member's store differs from those of a majority. */
    public record Outvoted() implements Command {}

    /** A follower's revision after some recent entries, by their index. */
    public record Revisions(long peer, Map<Long, Long> byIndex) implements Command {}

    /**
     * Compares the stores, and replaces the local one if it is corrupt (spec OP-101).
     *
     * @param replyTo receives false if the stores differ and no hash has a majority
     */
    public record CheckBeforeServing(ActorRef<Boolean> replyTo) implements Command {}

    private enum Tick implements Command {
        COMPARE_STORES,
        COMPARE_COMPACTIONS,
        /** Repeats while a comparison, a hash request or the initial check is pending. */
        POLL,
        HASH_STEP
    }

    /** The member's interfaces that the checker uses, and its settings. */
    public record Dependencies(MemberApi member, PeerTransport peers, Clock clock, CorruptionCheckSettings checks) {}

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Delay before the next comparison, if a compaction invalidated the last one. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private static final String RETRY_TIMER = "retry";

    /** Pause after a hash step, as a multiple of the step's duration. */
    private static final int PAUSE_FACTOR = 9;

    private final Dependencies dependencies;
    private final MemberApi member;
    private final HashCollector collector;
    private final HashResponder responder;
    private final RevisionComparison revisions = new RevisionComparison();
    private long lastComparedCompaction;

    /** The sender of a pending {@link CheckBeforeServing}. */
    private @Nullable ActorRef<Boolean> initialCheck;

    /** Creates the behavior, which should run on {@link #DISPATCHER} and be restarted on failure. */
    public static Behavior<Command> create(Dependencies dependencies) {
        return setup((context, timers) -> new CorruptionChecker(context, timers, dependencies));
    }

    private CorruptionChecker(
            ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context, timers);
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.collector = new HashCollector(member, dependencies.clock());
        this.responder = new HashResponder(member, dependencies.clock(), this::respond);
        repeat(Tick.COMPARE_STORES, dependencies.checks().periodicInterval());
        repeat(Tick.COMPARE_COMPACTIONS, dependencies.checks().compactHashInterval());
    }

    private void repeat(Tick tick, Duration interval) {
        if (interval.isPositive()) timers.startTimerWithFixedDelay(tick, interval);
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Requested(long peer, var request) -> onHashRequest(peer, request);
            case Outvoted() -> markCorrupt();
            case Revisions reported -> onRevisions(reported);
            case CheckBeforeServing check -> onCheckBeforeServing(check);
            case Tick.COMPARE_STORES -> compareStores();
            case Tick.COMPARE_COMPACTIONS -> compareCompactions();
            case Tick.POLL -> poll();
            case Tick.HASH_STEP -> onHashStep();
        }
        return this;
    }

    /** Ends the comparison. After a failure, the member serves clients as it would without the check. */
    @Override
    public Behavior<Command> onSignal(Signal signal) {
        collector.stop();
        if (signal instanceof PreRestart) completeInitialCheck(true);
        return this;
    }

    private void onHashRequest(long requester, HashRequest request) {
        responder.add(requester, request);
        poll();
    }

    private void respond(long requester, HashResponse response) {
        if (requester == member.memberId()) collector.record(requester, response);
        else send(requester, Envelope.newBuilder().setHashResponse(response));
    }

    private void send(long peer, Envelope.Builder envelope) {
        dependencies.peers().send(new PeerMessage.Protobuf(member.memberId(), peer, envelope));
    }

    private void onCheckBeforeServing(CheckBeforeServing check) {
        var store = member.state().store();
        initialCheck = check.replyTo();
        if (!member.state().isCorrupt() && !compare(store.revision(), store.compactedRevision(), true)) {
            completeInitialCheck(true);
        } else {
            schedulePoll();
        }
    }

    private void compareStores() {
        if (!member.status().isLeader()) return;
        var store = member.state().store();
        compare(store.revision(), store.compactedRevision(), false);
    }

    private void compareCompactions() {
        if (!alarmsOfFormerVoters().isEmpty()) compareStores();
        var last = member.state().store().compactor().lastHash();
        if (last.isEmpty() || !member.status().isLeader()) return;
        long revision = last.get().hashRevision();
        if (revision == lastComparedCompaction || !compare(revision, last.get().compactRevision(), false)) return;
        lastComparedCompaction = revision;
    }

    /** Starts a comparison; returns false if that is not possible now. */
    private boolean compare(long revision, long compactedRevision, boolean urgent) {
        var request = HashRequest.newBuilder()
                .setRevision(revision)
                .setCompactedRevision(compactedRevision)
                .setUrgent(urgent)
                .build();
        var self = getContext().getSelf();
        if (!collector.start(request, () -> self.tell(Tick.POLL))) return false;
        responder.add(member.memberId(), request);
        self.tell(Tick.POLL);
        return true;
    }

    private void concludeIfComplete() {
        var comparison = collector.poll();
        if (comparison == null) return;
        responder.cancel(member.memberId());
        switch (comparison.verdict()) {
            case Equal equal -> completeInitialCheck(true);
            case Corrupt(Set<Long> members) -> onOutvoted(members, "hashes at " + comparison);
            case Undecided(Set<Long> members) -> onUndecided(members, comparison);
        }
        log.info("finished peer corruption check"); // spec OP-102
        if (member.status().isLeader() && comparison.hasMajority() && comparison.votersAgree()) {
            alarmsOfFormerVoters().forEach(this::clearAlarm);
        }
        // A compaction ran before this member's own hash was complete.
        if (!comparison.isKnown(member.memberId()) && !member.state().isCorrupt()) {
            timers.startSingleTimer(RETRY_TIMER, Tick.COMPARE_STORES, RETRY_DELAY);
        }
    }

    private void onRevisions(Revisions reported) {
        var state = member.state();
        if (state.isCorrupt()) return;
        revisions.record(member.memberId(), state.maintenance().revisionSamples());
        revisions.record(reported.peer(), reported.byIndex());
        var mismatch = revisions.compare(member.memberId(), reported.peer(), state.membership());
        if (mismatch == null) return;
        if (!mismatch.outvoted().isEmpty()) {
            onOutvoted(mismatch.outvoted(), "revisions at " + mismatch);
        } else if (!timers.isTimerActive(RETRY_TIMER)) {
            // The next samples usually give a majority. Otherwise the hashes decide about an alarm.
            log.error("found data inconsistency with peers; revisions at {}", mismatch);
            timers.startSingleTimer(RETRY_TIMER, Tick.COMPARE_STORES, RETRY_DELAY);
        }
    }

    private void onOutvoted(Set<Long> members, String evidence) {
        var mismatch =
                HashMismatch.newBuilder().setRevision(member.state().store().revision());
        for (long corrupt : members) {
            log.error("the data of member {} is corrupt; {}", MemberIds.hex(corrupt), evidence);
            if (corrupt == member.memberId()) markCorrupt();
            else send(corrupt, Envelope.newBuilder().setHashMismatch(mismatch));
        }
    }

    private void onUndecided(Set<Long> members, HashComparison comparison) {
        log.error("found data inconsistency with peers; hashes at {}", comparison);
        // The alarm of spec OP-102 names one member, that of OP-103 none.
        boolean ofCompaction = comparison.revision == lastComparedCompaction;
        boolean onlyReplicasDiffer = member.state().members().rules().hasReplicas() && comparison.votersAgree();
        if (initialCheck == null && !onlyReplicasDiffer) {
            proposeAlarm(AlarmAction.ACTIVATE, ofCompaction ? 0 : Collections.min(members));
        }
        completeInitialCheck(false);
    }

    private void markCorrupt() {
        if (!member.state().isCorrupt()) {
            member.state().maintenance().markCorrupt("its data differs from the majority's");
        }
    }

    /** Returns the CORRUPT alarms that name a replica or a removed member, if the cluster has replicas. */
    private List<AlarmMember> alarmsOfFormerVoters() {
        var members = member.state().members();
        if (!members.rules().hasReplicas()) return List.of();
        return member.state().alarms().active(AlarmType.CORRUPT).stream()
                .filter(alarm -> members.isReplica(alarm.getMemberID()) || members.wasRemoved(alarm.getMemberID()))
                .toList();
    }

    private void clearAlarm(AlarmMember alarm) {
        log.info("the voters have the same data; clearing alarm CORRUPT of {}", MemberIds.hex(alarm.getMemberID()));
        proposeAlarm(AlarmAction.DEACTIVATE, alarm.getMemberID());
    }

    /** Proposes the change and ignores the outcome, because the next comparison repeats a lost proposal. */
    private void proposeAlarm(AlarmAction action, long memberId) {
        member.propose(member.alarmCommand(action, memberId, AlarmType.CORRUPT), outcome -> {});
    }

    private void completeInitialCheck(boolean consistent) {
        if (initialCheck != null) initialCheck.tell(consistent);
        initialCheck = null;
    }

    private void poll() {
        responder.poll();
        if (responder.isHashing() && !timers.isTimerActive(Tick.HASH_STEP)) {
            getContext().getSelf().tell(Tick.HASH_STEP);
        }
        concludeIfComplete();
        if (!collector.isRunning() && !member.state().isCorrupt()) completeInitialCheck(true);
        if (collector.isRunning() || responder.hasRequests() || initialCheck != null) schedulePoll();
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
            log.error("failed to read the store while hashing it", e);
            responder.failAll();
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
