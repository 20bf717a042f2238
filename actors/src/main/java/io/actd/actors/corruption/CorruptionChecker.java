package io.actd.actors.corruption;

import io.actd.actors.api.MembershipApi;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.corruption.HashComparison.Corrupt;
import io.actd.actors.corruption.HashComparison.Equal;
import io.actd.actors.corruption.HashComparison.Undecided;
import io.actd.actors.peer.PeerMessage.CorruptionCheck;
import io.actd.actors.peer.PeerMessage.HashMismatch;
import io.actd.actors.peer.PeerMessage.HashRequest;
import io.actd.actors.peer.PeerMessage.HashResponse;
import io.actd.actors.peer.PeerMessage.SnapshotRequest;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.role.RaftNode;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.state.MemberIds;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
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
 * Compares this member's store with those of the others, tells them its hashes, and replaces the store if it is corrupt.
 *
 * <p>Senders: other members send {@link FromPeer}, the guardian sends {@link CheckBeforeServing}. Limits: one question of each
 * member, one comparison and one hash at a time. Hashing takes a tenth of a thread, and more only while a member waits for the
 * result before it serves clients. On failure the actor is restarted: it forgets a comparison, but a corrupt store stays
 * marked. Its reads block, so it runs on the dispatcher of clients' long reads.
 */
public final class CorruptionChecker extends AbstractMatchingBehavior<CorruptionChecker.Command> {
    public sealed interface Command {}

    /** A message of another member about its store, or about this member's. */
    public record FromPeer(CorruptionCheck message) implements Command {}

    /**
     * Compare the stores, and replace this one if it is corrupt.
     *
     * @param whenDone called once, with false if the stores differ and no majority says which is right; must not block
     */
    public record CheckBeforeServing(Consumer<Boolean> whenDone) implements Command {}

    private enum Order implements Command {
        COMPARE_STORES,
        COMPARE_COMPACTIONS,
        /** Sent by a timer while there is anything to do. */
        LOOK,
        HASH_ON
    }

    private record Received(SnapshotReceiver.OpenResponse response) implements Command {}

    /** Everything the watch works with. */
    public record Dependencies(
            ReadApi reads,
            ProposalApi proposals,
            MembershipApi membership,
            PeerTransport peers,
            ActorRef<RaftNode.Command> raftNode,
            ActorRef<SnapshotReceiver.Command> receiver,
            Clock clock,
            CorruptionCheckSettings checks) {}

    private record Question(HashRequest request, long askedNanos) {}

    private static final Duration LOOK_AGAIN = Duration.ofMillis(100);
    private static final long ASK_AGAIN_NANOS = Duration.ofSeconds(1).toNanos();
    /** How long to wait for the hash of a connected member; hashing the largest store takes less. */
    private static final long PATIENCE_NANOS = Duration.ofMinutes(10).toNanos();
    /** How long to wait for members that are not connected, while no majority agrees. */
    private static final long ARRIVAL_NANOS = Duration.ofSeconds(5).toNanos();
    /** Pause before the next comparison, if a compaction overtook the last one. */
    private static final Duration OVERTAKEN = Duration.ofSeconds(10);
    /** Pause after a step of a hash, as a multiple of the time that the step took. */
    private static final int PAUSE = 9;

    private final TimerScheduler<Command> timers;
    private final Dependencies parts;
    private final ReadApi member;
    private final ActorRef<SnapshotReceiver.OpenResponse> received;
    private final StoreHasher hashing;
    /** The open question of each member, this one included, by member id. */
    private final Map<Long, Question> requests = new HashMap<>();

    private @Nullable HashComparison comparison;
    private long comparedNanos;
    private long askedNanos;
    private long lastComparedCompaction;
    /** The caller that waits until this member may serve clients. */
    private @Nullable Consumer<Boolean> starter;

    private boolean replacing;
    /** An entry was proposed that makes the leader's store newer than this one. */
    private boolean newerProposed;

    private CorruptionChecker(ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies parts) {
        super(context);
        context.setLoggerName(CorruptionChecker.class); // otherwise a timer chooses the name
        this.timers = timers;
        this.parts = parts;
        this.member = parts.reads();
        this.received = context.messageAdapter(SnapshotReceiver.OpenResponse.class, Received::new);
        this.hashing = new StoreHasher(member.state());
        repeat(Order.COMPARE_STORES, parts.checks().periodicInterval());
        repeat(Order.COMPARE_COMPACTIONS, parts.checks().compactHashInterval());
        if (member.state().isCorrupt()) lookAgain();
    }

    private void repeat(Order order, Duration every) {
        if (every.isPositive()) timers.startTimerWithFixedDelay(order, every);
    }

    public static Behavior<Command> create(Dependencies parts) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new CorruptionChecker(context, timers, parts)));
    }

    /** The dispatcher for this actor, which blocks. */
    public static DispatcherSelector dispatcher() {
        return DispatcherSelector.fromConfig("actd.reads-dispatcher");
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case FromPeer(HashRequest request) -> {
                requests.put(request.from(), new Question(request, now()));
                look();
            }
            case FromPeer(HashResponse hash) -> onHash(hash);
            case FromPeer(HashMismatch differs) -> replaceStore("it differs from those of a majority of the members");
            case FromPeer(SnapshotRequest request) -> parts.raftNode().tell(new RaftNode.SendSnapshot(request.from()));
            case CheckBeforeServing check -> onCheckBeforeServing(check);
            case Received(SnapshotReceiver.Opened opened) ->
                parts.raftNode().tell(new RaftNode.ReplaceStore(opened.snapshot()));
            case Received(SnapshotReceiver.Unavailable not) -> {} // the next look asks again
            case Order.COMPARE_STORES -> compareStores();
            case Order.COMPARE_COMPACTIONS -> compareCompactions();
            case Order.LOOK -> look();
            case Order.HASH_ON -> hashOn();
        }
        return this;
    }

    /** After a failed comparison this member may serve clients, as it would without any comparison. */
    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PreRestart) mayServe(true);
        return this;
    }

    // ---- comparing

    private void compareStores() {
        if (!member.status().isLeader()) return;
        var store = member.state().store();
        compare(store.revision(), store.compactedRevision(), false);
    }

    private void compareCompactions() {
        var last = member.state().store().lastCompactionHash();
        if (last.isEmpty() || !member.status().isLeader()) return;
        long revision = last.get().hashRevision();
        if (revision == lastComparedCompaction || !compare(revision, last.get().compactRevision(), false)) return;
        lastComparedCompaction = revision;
    }

    private void onCheckBeforeServing(CheckBeforeServing check) {
        var store = member.state().store();
        starter = check.whenDone();
        if (!member.state().isCorrupt() && !compare(store.revision(), store.compactedRevision(), true)) mayServe(true);
        else lookAgain();
    }

    /** Begins a comparison; false if that is not possible now, or there is no other member. */
    private boolean compare(long revision, long compacted, boolean soon) {
        var state = member.state();
        var all = state.members().all().stream().map(Member::getID).collect(Collectors.toSet());
        boolean possible = all.size() > 1 && state.members().allows(Feature.STORES_COMPARED);
        if (!possible || comparison != null || state.isCorrupt()) return false;
        comparison = new HashComparison(
                member.memberId(), revision, compacted, state.membership().voters(), all);
        comparedNanos = now();
        requests.put(member.memberId(), new Question(request(member.memberId(), soon), comparedNanos));
        askOthers(soon);
        look();
        return true;
    }

    private HashRequest request(long to, boolean soon) {
        var now = Objects.requireNonNull(comparison);
        return new HashRequest(member.memberId(), to, now.revision(), now.compactedRevision(), soon);
    }

    private void askOthers(boolean soon) {
        askedNanos = now();
        for (long other : Objects.requireNonNull(comparison).awaited()) {
            if (other != member.memberId()) parts.peers().send(request(other, soon));
        }
    }

    private void onHash(HashResponse hash) {
        var now = comparison;
        if (now == null || !now.isAt(hash.revision(), hash.compactedRevision())) return;
        if (hash.known()) now.recordHash(hash.from(), hash.hash());
        else now.recordUnavailable(hash.from());
        if (now.awaited().isEmpty()) conclude(now);
    }

    private void conclude(HashComparison done) {
        comparison = null;
        requests.remove(member.memberId());
        switch (done.verdict()) {
            case Equal equal -> mayServe(true);
            case Corrupt(Set<Long> members) -> {
                for (long corrupt : members) {
                    getContext()
                            .getLog()
                            .error("the data of member {} is corrupt; hashes at {}", MemberIds.hex(corrupt), done);
                    if (corrupt == member.memberId())
                        replaceStore("it differs from those of a majority of the members");
                    else parts.peers().send(new HashMismatch(member.memberId(), corrupt, done.revision()));
                }
                if (!members.contains(member.memberId())) mayServe(true);
            }
            case Undecided(Set<Long> members) -> {
                getContext().getLog().error("found data inconsistency with peers; hashes at {}", done);
                // The alarm of spec OP-102 names one member, that of OP-103 none.
                boolean ofCompaction = done.revision() == lastComparedCompaction;
                if (starter == null) raiseAlarm(ofCompaction ? 0 : new TreeSet<>(members).getFirst());
                mayServe(false);
            }
        }
        getContext().getLog().info("finished peer corruption check"); // spec OP-102
        // A compaction came before this member's own hash was complete.
        if (!done.isKnown(member.memberId()) && !member.state().isCorrupt())
            timers.startSingleTimer("again", Order.COMPARE_STORES, OVERTAKEN);
    }

    private void mayServe(boolean consistent) {
        if (starter != null) starter.accept(consistent);
        starter = null;
    }

    // ---- periodic work

    private void look() {
        var compared = comparison;
        if (compared != null) {
            dropSilent(compared);
            boolean soon = starter != null;
            if (now() - askedNanos > ASK_AGAIN_NANOS) askOthers(soon);
        }
        answerQuestions();
        if (compared != null && compared == comparison && compared.awaited().isEmpty()) conclude(compared);
        if (replacing || member.state().isCorrupt()) goOnReplacing();
        if (comparison != null || !requests.isEmpty() || replacing) lookAgain();
    }

    private void lookAgain() {
        if (!timers.isTimerActive(Order.LOOK)) timers.startSingleTimer(Order.LOOK, LOOK_AGAIN);
    }

    private void dropSilent(HashComparison compared) {
        long nanos = now() - comparedNanos;
        boolean late = nanos > PATIENCE_NANOS;
        // A member that does not answer now may decide the vote later.
        if (!compared.hasMajority() && nanos < ARRIVAL_NANOS) return;
        for (long other : compared.awaited()) {
            if (other == member.memberId()) continue;
            if (late || !parts.membership().connections().isConnected(other)) compared.recordUnavailable(other);
        }
    }

    private void answerQuestions() {
        for (var question : requests.values().toArray(Question[]::new)) {
            var request = question.request();
            boolean late = now() - question.askedNanos() > PATIENCE_NANOS;
            switch (hashing.lookUp(request)) {
                case StoreHasher.Known(int hash) -> response(request, true, hash);
                case StoreHasher.Unknown.COMPACTED -> response(request, false, 0);
                case StoreHasher.Unknown.PENDING -> {
                    if (late || member.state().isCorrupt()) response(request, false, 0);
                    else hashing.start(request);
                }
            }
        }
        if (hashing.isRunning() && !timers.isTimerActive(Order.HASH_ON))
            getContext().getSelf().tell(Order.HASH_ON);
    }

    private void response(HashRequest request, boolean known, int hash) {
        requests.remove(request.from());
        long self = member.memberId();
        var response =
                new HashResponse(self, request.from(), request.revision(), request.compactedRevision(), known, hash);
        if (request.from() == self) onHash(response);
        else parts.peers().send(response);
    }

    private void hashOn() {
        long begun = now();
        try {
            var taken = hashing.step();
            if (taken != null) {
                for (var request : requests.values().toArray(Question[]::new)) {
                    if (taken.satisfies(request.request())) response(request.request(), true, taken.hash());
                }
            }
        } catch (UncheckedIOException e) {
            getContext().getLog().error("the store can not be read", e);
            for (var request : requests.values().toArray(Question[]::new)) response(request.request(), false, 0);
            replaceStore("it can not be read");
            return;
        }
        if (!hashing.isRunning()) {
            look();
            return;
        }
        boolean soon =
                requests.values().stream().anyMatch(request -> request.request().urgent());
        long pause = soon ? 1 : PAUSE * (now() - begun);
        timers.startSingleTimer(Order.HASH_ON, Duration.ofNanos(Math.max(1, pause)));
    }

    // ---- a corrupt store

    private void replaceStore(String why) {
        var state = member.state();
        if (state.membership().voters().size() <= 1) {
            raiseAlarm(member.memberId());
        } else if (!state.isCorrupt()) {
            getContext()
                    .getLog()
                    .error(
                            "the store of this member is corrupt: {}; it serves no clients until it has the leader's",
                            why);
            state.markCorrupt();
        }
        look();
    }

    private void goOnReplacing() {
        var state = member.state();
        replacing = state.isCorrupt();
        if (!replacing) {
            newerProposed = false;
            getContext().getLog().info("the store of this member is that of the leader now");
            mayServe(true);
            return;
        }
        parts.receiver().tell(new SnapshotReceiver.OpenLast(received));
        if (now() - askedNanos < ASK_AGAIN_NANOS) return;
        askedNanos = now();
        var status = member.status();
        if (status.isLeader()) {
            var others = new TreeSet<>(state.membership().voters());
            others.remove(member.memberId());
            parts.membership().connections().longestConnected(others).ifPresent(transferee -> parts.membership()
                    .transferLeadership(transferee, outcome -> {}));
        } else if (status.hasLeader()) {
            if (newerProposed) parts.peers().send(new SnapshotRequest(member.memberId(), status.leader()));
            propose(AlarmRequest.newBuilder().setAction(AlarmAction.GET)); // changes nothing
            newerProposed = true;
        }
    }

    private void raiseAlarm(long corrupt) {
        propose(AlarmRequest.newBuilder()
                .setAction(AlarmAction.ACTIVATE)
                .setMemberID(corrupt)
                .setAlarm(AlarmType.CORRUPT));
    }

    /** A lost proposal is made again with the next comparison or the next look. */
    private void propose(AlarmRequest.Builder alarm) {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(io.actd.persistence.state.Command.internalHeader(
                        parts.proposals().nextRequestId()))
                .setAlarm(alarm)
                .build();
        parts.proposals().propose(io.actd.persistence.state.Command.of(request), outcome -> {});
    }

    private long now() {
        return parts.clock().nanoTime();
    }
}
