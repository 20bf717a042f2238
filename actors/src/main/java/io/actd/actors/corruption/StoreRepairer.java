package io.actd.actors.corruption;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.actors.api.Problem;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.health.Measurement;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.peer.PeerProto;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts on the damage that the store has found, and supplies the peers with the records that they ask for (ADR 25).
 *
 * <p>The {@link RecordFetcher} repairs damaged records. If that cannot help, this actor tells the member, which gives
 * up the store while another voter has an intact one. Raft then replaces it.
 *
 * <p>Senders: the store and the applier send {@link Check}, and each peer one request at a time. Reads wait for this
 * actor, so it has a dispatcher of its own. On failure: restarted with its child, the {@link Scrubber}. The store
 * remembers the damage.
 */
public final class StoreRepairer extends AbstractTimerBehavior<StoreRepairer.Command> {
    /** The dispatcher for this actor, which blocks. */
    public static final DispatcherSelector DISPATCHER = DispatcherSelector.fromConfig("actd.repair-dispatcher");

    private static final Logger log = LoggerFactory.getLogger(StoreRepairer.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The messages of the repairer. */
    public sealed interface Command {}

    /** The store may have new damage, or may have been replaced. */
    public record Check() implements Command {}

    /** A peer asks for records. */
    public record Requested(PeerMessage.Protobuf request) implements Command {}

    /** A peer has responded to this member's request for records. */
    record Received(long peer, PeerProto.RecordResponse response) implements Command {}

    private record ReportDamage() implements Command {}

    /**
     * What the repairer uses of its member.
     *
     * @param checkStore tells the applier that the store may have become corrupt, or usable again
     */
    public record Dependencies(
            MemberApi member,
            PeerTransport peers,
            Environment environment,
            Duration electionTimeout,
            Runnable checkStore,
            Consumer<Measurement> onMeasured) {}

    private final Dependencies dependencies;
    private final MemberApi member;
    private final MvccStore store;
    private final StoreDamage damage;
    private final RecordFetcher fetcher;
    private final ActorRef<Scrubber.Command> scrubber;
    private boolean reportedCorruption;

    /** Whether the applier needed a damaged record, as of the last time that the store was not corrupt. */
    private boolean awaitsRepair;

    /** The applied index when damage was last reported. */
    private long reportedAtIndex = Long.MAX_VALUE;

    /** Creates the behavior, which must be spawned on {@link #DISPATCHER}. */
    public static Behavior<Command> create(Dependencies dependencies) {
        return setup((context, timers) -> new StoreRepairer(context, timers, dependencies));
    }

    /** Each instance looks after one store. */
    private StoreRepairer(ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies) {
        super(context, timers);
        var environment = dependencies.environment();
        this.dependencies = dependencies;
        this.member = dependencies.member();
        this.store = member.state().store();
        this.damage = store.damage();
        this.fetcher = new RecordFetcher(dependencies, store, context.getSelf());
        this.scrubber = context.spawn(
                Supervision.restartSlowly(Scrubber.create(store, environment), environment.failpoints()),
                "scrubber-" + Long.toUnsignedString(member.nextRequestId()),
                StoreFlusher.DISPATCHER);
        context.watch(scrubber);
        var self = context.getSelf();
        damage.setListener(() -> self.tell(new Check()));
        self.tell(new Check());
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        if (member.state().store() != store) return onStoreReplaced().onMessage(command);
        try {
            switch (command) {
                case Check check -> check();
                case Requested(var request) -> dependencies.peers().send(RecordFetcher.respond(request, store));
                case Received(long peer, var response) -> onReceived(peer, response);

                case ReportDamage due -> reportDamage();
            }
        } catch (BackendClosedException | CorruptStoreException e) {
            log.debug("the store was replaced, or has recorded further damage", e);
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof Terminated) return Behaviors.stopped(); // the scrubber has failed for good
        if (!(signal instanceof PostStop)) return Behaviors.unhandled();
        damage.setListener(null);
        return this;
    }

    private StoreRepairer onStoreReplaced() {
        if (damage.corruption() != null) log.info("replaced the corrupt local store with the leader's snapshot");
        timers.cancelAll();
        getContext().unwatch(scrubber);
        getContext().stop(scrubber);
        return new StoreRepairer(getContext(), timers, dependencies);
    }

    private void check() {
        dependencies.checkStore().run();
        boolean corrupt = damage.corruption() != null;
        if (corrupt && !reportedCorruption) reportCorruption();
        reportedCorruption = corrupt;
        if (corrupt) return;
        awaitsRepair = member.serviceStatus().storeFault() == Problem.AWAITS_REPAIR;
        if (!timers.isTimerActive(new ReportDamage())) reportDamage();
        if (damage.recordCount() == 0) return;
        timers.startSingleTimer(new Check(), POLL_INTERVAL);
        fetcher.poll();
    }

    private void onReceived(long peer, PeerProto.RecordResponse response) {
        if (fetcher.onResponse(peer, response) > 1) scrubber.tell(Scrubber.Command.SCRUB_SOON);
        check();
    }

    /**
     * Returns why only a snapshot can help, or null. The peers may have compacted a record that this member's next
     * entry needs.
     */
    private @Nullable String replacementReason() {
        if (damage.tableDamage() != null) return damage.tableDamage();
        return awaitsRepair && fetcher.hasGivenUp()
                ? "the next entry needs a damaged record that no peer supplies"
                : null;
    }

    /**
     * Tells the member whether it needs a snapshot, and from whom. A voter that is far behind may need a snapshot
     * itself, and one that has not applied the next entry may lack the same record.
     */
    private void reportDamage() {
        var reason = replacementReason();
        long applied = member.state().appliedIndex();
        long minIndex = damage.tableDamage() != null ? Math.min(reportedAtIndex, applied) : applied + 1;
        dependencies.onMeasured().accept(new Measurement.Damage(damage, reason, minIndex));
        if (reason == null) return;
        reportedAtIndex = applied;
        timers.startSingleTimer(new ReportDamage(), dependencies.electionTimeout());
    }

    private void reportCorruption() {

        if (member.status().isLeader()) {
            member.listener().onEvent(new MemberEvent.TransferStarted(TransferReason.CORRUPT_STORE));
        }
        log.error(
                "local store is corrupt: {}; serving no clients until the leader's snapshot"
                        + " replaces it. If no other voter has an intact store, {}",
                damage.corruption(),
                MemberEvent.RecordsLost.ADVICE);
    }
}
