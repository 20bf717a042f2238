package io.actd.actors.lease;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.state.LeaseChange;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Expiry clock of the leader; proposes revocations and checkpoints. A lease lives at least its time to live after its grant or
 * its last answered keep-alive, even if the leader changes. Only a command in the log ends a lease.
 *
 * <p>Senders: the applier sends {@link Changed}, the Raft role sends {@link Promoted} and {@link Demoted}, the member's door
 * and its {@code Forwarder} send the clients' questions.
 *
 * <p>Limits: revocations under way; checkpoints per round; requests that wait here, beyond which the answer is
 * {@link EtcdError#TOO_MANY_REQUESTS}. A member that does not lead keeps nothing. It refuses questions as
 * {@link EtcdError#NOT_LEADER}, and those that waited when it was deposed as {@link EtcdError#LEADER_CHANGED}.
 *
 * <p>On failure: restarted. The leases are in the applied state, and their clock begins anew as after a change of leader.
 * Requests that waited are refused.
 */
public final class Lessor extends AbstractMatchingBehavior<Lessor.Command> {
    /** Messages to the lessor. */
    public sealed interface Command {}

    /** The applier has applied these changes, in this order. */
    public record Changed(List<LeaseChange> changes) implements Command {}

    /** This member became leader: every lease gets its remaining life plus an election timeout (spec L-6). */
    public record Promoted(long term) implements Command {}

    /** This member leads no longer: nothing expires here (spec L-5). */
    public enum Demoted implements Command {
        INSTANCE
    }

    /** A question that only the leader's clock can answer. */
    public sealed interface Request extends Command {
        long leaseId();

        ResponseCallback reply();
    }

    /** Answered with a LeaseKeepAliveResponse (spec L-10 to L-14). */
    public record KeepAlive(long leaseId, ResponseCallback reply) implements Request {}

    /** Answered with a LeaseTimeToLiveResponse (spec L-16). */
    public record TimeToLive(long leaseId, boolean keys, ResponseCallback reply) implements Request {}

    /** Answered with a LeaseLeasesResponse (spec L-17). */
    public record ListLeases(ResponseCallback reply) implements Command {}

    /** Sent by the only timer. */
    enum Tick implements Command {
        INSTANCE
    }

    /** This member surely leads and has applied everything committed before; or the refusal if that could not be confirmed. */
    private record Confirmed(Object attempt, @Nullable EtcdError error) implements Command {}

    /** Everything that may concern this keep-alive is applied now; or the refusal if that could not be confirmed. */
    private record RenewalSure(
            PendingKeepAlive keepAlive, @Nullable EtcdError error) implements Command {}

    private record TimeToLiveSure(
            TimeToLive request, @Nullable EtcdError error) implements Command {}

    /** The recorded remaining life of this lease is cleared, or could not be. */
    private record CheckpointCleared(TrackedLease lease, PendingKeepAlive keepAlive, Outcome outcome)
            implements Command {}

    private record RevokeEnded(TrackedLease lease, Outcome outcome) implements Command {}

    /** The list of leases was sent to the callers that waited for it. */
    private enum Listed implements Command {
        INSTANCE
    }

    private static final int CHECKPOINTS_PER_ROUND = 500;
    private static final int MAX_REVOKING = 100;
    private static final int MAX_WAITING = 10_000;

    private final ReadApi member;
    private final LessorSettings settings;
    private final MemberMetrics metrics;
    private final Clock time;
    private final LeaseListings listings;
    private final LeaseResponses responses;
    private final LeaseProposer consensus;
    private final long originNanos;

    /** The term in which this actor was restarted as leader, or zero. Its earlier commands may not be applied yet. */
    private final long restartedInTerm;

    /** Zero unless this member leads. */
    private long leadingTerm;
    /** Null unless this member leads and has confirmed it once. */
    private @Nullable LeaseExpiryQueue clock;
    /** True if leadership was confirmed and this process has not stalled since (spec L-13). */
    private boolean confirmed;

    private boolean confirming;
    /** Identifies the last attempt, also across restarts of this actor. */
    private Object confirmAttempt = new Object();

    private long lastHeardMillis;

    /** Requests that wait for leadership to be confirmed, in order. */
    private final Deque<Request> parked = new ArrayDeque<>();

    /** LeaseLeases callers that wait for the next list. One list is built at a time, and its callers share it. */
    private final List<ResponseCallback> listCallers = new ArrayList<>();

    private boolean listing;

    /** Revocations under way to the log. */
    private int revoking;

    /** Keep-alives that wait for the revocation of an expired lease. */
    private int waiting;

    public static Behavior<Command> create(
            ProposalApi log, ReadApi member, LessorSettings settings, Clock clock, MemberMetrics metrics) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new Lessor(context, timers, log, member, settings, clock, metrics)));
    }

    private Lessor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            ProposalApi log,
            ReadApi member,
            LessorSettings settings,
            Clock time,
            MemberMetrics metrics) {
        super(context);
        this.member = member;
        this.settings = settings;
        this.time = time;
        this.metrics = metrics;
        this.listings = new LeaseListings(member);
        this.responses = new LeaseResponses(member, listings);
        this.consensus = new LeaseProposer(log, member, context.getSelf());
        this.originNanos = time.nanoTime();
        // Fixed delay: after a pause of the process one round is enough.
        timers.startTimerWithFixedDelay(Tick.INSTANCE, settings.tick());
        // After a restart of this actor the Raft role does not send Promoted again.
        var status = member.status();
        this.restartedInTerm = status.isLeader() ? status.term() : 0;
        if (status.isLeader()) onPromoted(status.term());
    }

    @Override
    public Behavior<Command> onMessage(Command message) {
        try {
            switch (message) {
                case Changed changed -> onChanged(changed.changes());
                case Promoted promoted -> onPromoted(promoted.term());
                case Demoted demoted -> onDemoted();
                case KeepAlive keepAlive ->
                    whenLeading(
                            keepAlive, () -> renew(new PendingKeepAlive(keepAlive, responses.storeRevision(), false)));
                case TimeToLive request -> whenLeading(request, () -> tell(request, false));
                case ListLeases request -> onLeases(request.reply());
                case Listed listed -> onListed();
                case Tick tick -> onTick();
                case Confirmed confirmation -> onConfirmed(confirmation);
                case RenewalSure confirmed -> onRenewalSure(confirmed);
                case TimeToLiveSure confirmed -> onTimeToLiveSure(confirmed);
                case CheckpointCleared cleared -> onCheckpointCleared(cleared);
                case RevokeEnded ended -> onRevokeEnded(ended);
            }
        } catch (RuntimeException e) {
            var waiting = request(message);
            if (waiting != null) waiting.complete(Outcome.failure(EtcdError.STOPPED));
            throw e;
        }
        return this;
    }

    /** The reply to refuse if handling this message fails, because it is not kept anywhere else yet; null if there is none. */
    private static @Nullable ResponseCallback request(Command message) {
        return switch (message) {
            case Request request -> request.reply();
            case ListLeases leases -> leases.reply();
            case RenewalSure confirmed -> confirmed.keepAlive().reply();
            case TimeToLiveSure confirmed -> confirmed.request().reply();
            case CheckpointCleared cleared -> cleared.keepAlive().reply();
            default -> null;
        };
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PreRestart || signal instanceof PostStop) {
            parked.forEach(request -> refuse(request, EtcdError.STOPPED));
            listCallers.forEach(callback -> callback.complete(Outcome.failure(EtcdError.STOPPED)));
            takeWaiters().forEach(keepAlive -> keepAlive.reply().complete(Outcome.failure(EtcdError.STOPPED)));
            return this;
        }
        return Behaviors.unhandled();
    }

    // ---- applied changes

    private void onChanged(List<LeaseChange> changes) {
        for (var change : changes) {
            switch (change) {
                case LeaseChange.Granted granted -> onGranted(granted);
                case LeaseChange.Revoked revoked -> onRevoked(revoked.leaseId());
                // This clock recorded it itself; the checkpoints of earlier leaders were read at the promotion.
                case LeaseChange.Checkpointed checkpointed -> {}
            }
        }
    }

    private void onGranted(LeaseChange.Granted granted) {
        metrics.leaseGranted(granted.ttlSeconds());
        if (clock != null) clock.grant(granted.leaseId(), granted.ttlSeconds(), granted.grantId(), now());
    }

    private void onRevoked(long leaseId) {
        metrics.leaseRevoked();
        if (clock != null) gone(clock, leaseId);
    }

    /** Spec L-12: the keep-alives that waited for the revocation are answered now. */
    private void gone(LeaseExpiryQueue leases, long leaseId) {
        var lease = leases.remove(leaseId);
        if (lease == null) return;
        waiting -= lease.waiters.size();
        lease.waiters.forEach(responses::sendNotFound);
    }

    // ---- leading

    private void onPromoted(long term) {
        if (leadingTerm == term) return;
        if (leadingTerm != 0) onDemoted();
        leadingTerm = term;
        confirm();
    }

    private void onDemoted() {
        leadingTerm = 0;
        confirmed = false;
        confirming = false;
        var waiters = takeWaiters();
        clock = null;
        waiters.forEach(keepAlive -> refuse(keepAlive.request(), EtcdError.LEADER_CHANGED));
        unpark(request -> refuse(request, EtcdError.LEADER_CHANGED));
    }

    private List<PendingKeepAlive> takeWaiters() {
        var waiters = new ArrayList<PendingKeepAlive>(waiting);
        if (clock != null && waiting > 0) clock.all().forEach(lease -> waiters.addAll(lease.waiters));
        waiting = 0;
        return waiters;
    }

    /** Asks for proof that this member leads and has applied everything committed. One attempt at a time. */
    private void confirm() {
        confirmed = false;
        if (confirming) return;
        confirming = true;
        var attempt = new Object();
        confirmAttempt = attempt;
        if (clock == null && leadingTerm == restartedInTerm)
            consensus.whenProposalsApplied(leadingTerm, error -> new Confirmed(attempt, error));
        else consensus.whenApplied(error -> new Confirmed(attempt, error));
    }

    private void onConfirmed(Confirmed confirmation) {
        if (!confirming || confirmation.attempt() != confirmAttempt) return;
        confirming = false;
        if (confirmation.error() != null) {
            // The next tick asks again.
            unpark(request -> refuse(request, EtcdError.NOT_PRIMARY_LESSOR));
            return;
        }
        confirmed = true;
        lastHeardMillis = now();
        if (clock == null) {
            clock = LeaseExpiryQueue.forNewLeader(
                    member.state().leases().all(),
                    now(),
                    settings.electionTimeoutMillis(),
                    settings.checkpointMillis());
        }
        unpark(this::onMessage);
        var leases = clock;
        // Leases that expired while leadership was in doubt need not wait for the next tick.
        if (confirmed && leases != null) lookAfter(leases);
    }

    private void unpark(Consumer<Request> handler) {
        // One request at a time: if one fails, the others are still here to be refused.
        for (int left = parked.size(); left > 0 && !parked.isEmpty(); left--) handler.accept(parked.remove());
    }

    /** Runs the action now if this member surely leads, later if it does not know yet. */
    private void whenLeading(Request request, Runnable action) {
        boolean promotionIsOnItsWay = leadingTerm == 0 && member.status().isLeader();
        if (leadingTerm == 0 && !promotionIsOnItsWay) {
            refuse(request, EtcdError.NOT_LEADER);
            return;
        }
        noticeStall();
        if (confirmed) action.run();
        else if (parked.size() < MAX_WAITING) parked.add(request);
        else refuse(request, EtcdError.TOO_MANY_REQUESTS);
    }

    /**
     * Confirms leadership again after a stall, before this member answers for a lease or ends one: the others may have elected
     * a new leader while this process slept (spec L-13, faults L1).
     */
    private void noticeStall() {
        long now = now();
        if (confirmed && now - lastHeardMillis > settings.stallMillis()) confirm();
        lastHeardMillis = now;
    }

    private void onTick() {
        if (leadingTerm == 0) {
            // The promotion that these requests waited for did not come.
            if (!member.status().isLeader()) unpark(request -> refuse(request, EtcdError.LEADER_CHANGED));
            return;
        }
        noticeStall();
        var leases = clock;
        if (!confirmed || leases == null) {
            confirm();
            return;
        }
        lookAfter(leases);
    }

    private void lookAfter(LeaseExpiryQueue leases) {
        revokeExpired(leases);
        var checkpoints = leases.pollCheckpoints(now(), CHECKPOINTS_PER_ROUND); // spec L-7
        if (!checkpoints.isEmpty()) consensus.checkpoint(leadingTerm, checkpoints);
    }

    // ---- expiry (spec L-5)

    /** Proposes revocations up to the limit; each one that ends makes room for the next. */
    private void revokeExpired(LeaseExpiryQueue leases) {
        for (var lease : leases.pollExpired(now(), MAX_REVOKING - revoking)) {
            revoking++;
            consensus.revoke(leadingTerm, lease, outcome -> new RevokeEnded(lease, outcome));
        }
    }

    private void onRevokeEnded(RevokeEnded ended) {
        revoking--;
        var leases = clock;
        if (leases == null) return;
        if (ended.outcome() instanceof Outcome.Success) metrics.leaseExpired();
        var lease = ended.lease();
        // After a new grant or a new promotion, the ID belongs to another object.
        if (leases.find(lease.id) == lease) {
            switch (ended.outcome()) {
                // Changed removes the lease as well; if it does not come, the revocation is tried again.
                case Outcome.Success ok -> leases.retry(lease, now() + settings.requestTimeoutMillis());
                case Outcome.Failure rejected
                when rejected.error() == EtcdError.LEASE_NOT_FOUND -> gone(leases, lease.id);
                case Outcome.Failure rejected ->
                    leases.retry(lease, now() + settings.tick().toMillis());
            }
        }
        revokeExpired(leases);
    }

    // ---- keep-alive

    private void renew(PendingKeepAlive keepAlive) {
        var leases = clock;
        if (leases == null) {
            refuse(keepAlive.request(), EtcdError.LEADER_CHANGED);
            return;
        }
        var lease = findApplied(leases, keepAlive.leaseId());
        if (!keepAlive.confirmed() && (lease == null || mayBeWrong())) {
            consensus.whenApplied(error -> new RenewalSure(keepAlive.asConfirmed(), error));
        } else if (lease == null) {
            responses.sendNotFound(keepAlive); // spec L-11
        } else if (lease.isExpired(now())) {
            awaitRevocation(lease, keepAlive);
        } else if (lease.checkpointSeconds > 0) {
            clearCheckpoint(lease, keepAlive);
        } else {
            leases.renew(lease, now());
            metrics.leaseRenewed();
            responses.sendRenewed(keepAlive, lease.ttlSeconds);
        }
    }

    /**
     * Whether an answer about a lease could be wrong now. Then this member first makes sure that it leads, as for a
     * linearizable read, and applies everything committed (spec L-13, faults L3).
     *
     * <p>A committed revocation that is not applied here may have been answered by another member already. And if there are
     * other voters, one of them may have been elected and have ended the lease without this member's knowledge. A single other
     * voter is enough for that, because a removed leader goes on for a while.
     */
    private boolean mayBeWrong() {
        var state = member.state();
        return state.appliedIndex() < member.status().commitIndex()
                || state.membership().voters().stream().anyMatch(voter -> voter != member.memberId());
    }

    /** Null also for a lease whose revocation is applied but whose {@link Changed} has not come yet. */
    private @Nullable TrackedLease findApplied(LeaseExpiryQueue leases, long leaseId) {
        return member.state().leases().find(leaseId) == null ? null : leases.find(leaseId);
    }

    /** Spec L-12. */
    private void awaitRevocation(TrackedLease lease, PendingKeepAlive keepAlive) {
        if (waiting >= MAX_WAITING) {
            keepAlive.reply().complete(Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
            return;
        }
        waiting++;
        lease.waiters.add(keepAlive);
    }

    /**
     * Clears the recorded remaining life before the client gets its answer: otherwise the next leader would end the renewed
     * lease too early.
     */
    private void clearCheckpoint(TrackedLease lease, PendingKeepAlive keepAlive) {
        lease.clearsInFlight++;
        consensus.clearCheckpoint(leadingTerm, lease, outcome -> new CheckpointCleared(lease, keepAlive, outcome));
    }

    private void onCheckpointCleared(CheckpointCleared cleared) {
        cleared.lease().clearsInFlight--;
        if (cleared.outcome() instanceof Outcome.Failure rejected) {
            cleared.keepAlive().reply().complete(rejected);
            return;
        }
        cleared.lease().checkpointSeconds = 0;
        renew(cleared.keepAlive());
    }

    private void onRenewalSure(RenewalSure confirmed) {
        if (confirmed.error() != null) {
            confirmed.keepAlive().reply().complete(Outcome.failure(confirmed.error()));
            return;
        }
        learn(confirmed.keepAlive().leaseId());
        renew(confirmed.keepAlive());
    }

    /** Adds a lease whose grant is applied but whose {@link Changed} has not come yet. */
    private void learn(long leaseId) {
        if (clock == null || clock.find(leaseId) != null) return;
        var info = member.state().leases().find(leaseId);
        if (info != null) clock.grant(leaseId, info.ttlSeconds(), info.grantId(), now());
    }

    // ---- questions

    private void tell(TimeToLive request, boolean confirmed) {
        var leases = clock;
        if (leases == null) {
            refuse(request, EtcdError.LEADER_CHANGED);
            return;
        }
        var lease = findApplied(leases, request.leaseId());
        if (!confirmed && (lease == null || mayBeWrong()))
            consensus.whenApplied(error -> new TimeToLiveSure(request, error));
        else if (lease == null) responses.sendUnknownLease(request);
        else responses.sendTimeToLive(request, lease.ttlSeconds, lease.expiresAt - now());
    }

    private void onTimeToLiveSure(TimeToLiveSure confirmed) {
        if (confirmed.error() != null) {
            refuse(confirmed.request(), confirmed.error());
            return;
        }
        learn(confirmed.request().leaseId());
        tell(confirmed.request(), true);
    }

    private void onLeases(ResponseCallback callback) {
        if (listCallers.size() < MAX_WAITING) listCallers.add(callback);
        else callback.complete(Outcome.failure(EtcdError.TOO_MANY_REQUESTS));
        if (!listing) listLeases();
    }

    private void onListed() {
        listing = false;
        if (!listCallers.isEmpty()) listLeases();
    }

    private void listLeases() {
        var callers = List.copyOf(listCallers);
        var self = getContext().getSelf();
        listCallers.clear();
        listing = true;
        listings.listLeases(clock == null ? null : clock.all(), outcome -> {
            try {
                callers.forEach(caller -> caller.complete(outcome));
            } finally {
                self.tell(Listed.INSTANCE);
            }
        });
    }

    // ---- helpers

    private long now() {
        return (time.nanoTime() - originNanos) / 1_000_000;
    }

    private static void refuse(Request request, EtcdError error) {
        request.reply().complete(Outcome.failure(error));
    }
}
