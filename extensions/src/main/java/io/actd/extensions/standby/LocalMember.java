package io.actd.extensions.standby;

import io.actd.actors.member.MemberApi;
import io.actd.extensions.api.OpenedMember;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.GoDuration;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import io.actd.statemachine.auth.AuthState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.DispatcherSelector;

/** The member in this process, with what its actors and its calls share as a standby. Thread-safe. */
final class LocalMember {
    /** Runs the tasks, which read and write files. */
    static final DispatcherSelector DISPATCHER = DispatcherSelector.fromConfig("actd.standby-dispatcher");

    final OpenedMember opened;
    final MemberApi api;
    final StandbySettings settings;
    final Environment environment;
    final SourceChecks checks;
    final SourceClient source;
    final Conditions conditions;
    final SourceRevision sourceRevision;
    final SourceUsers sourceUsers;
    final ForwardedUsers forwardedUsers;
    final PortGuard ports;
    final StartChecks startChecks;

    LocalMember(OpenedMember opened, StandbySettings settings, Environment environment, SourceTransport transport) {
        this.opened = opened;
        this.api = opened.api();
        this.settings = settings;
        this.environment = environment;
        this.checks = new SourceChecks(opened, environment);
        var executor = opened.system().executionContext();
        var blocking = opened.system().dispatchers().lookup(DISPATCHER);
        var login = new SourceLogin(
                transport, settings, () -> Fence.standbyName(Fence.idOf(this)), environment.clock(), blocking);
        this.source = SourceClient.of(transport, settings.endpoints(), login, executor);
        this.conditions = new Conditions(environment.clock(), executor);
        this.sourceRevision = new SourceRevision(this);
        this.sourceUsers = new SourceUsers(this);
        this.forwardedUsers = new ForwardedUsers(this);
        this.ports = new PortGuard(this);
        this.startChecks = new StartChecks(this, source.completingOn(blocking));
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

    /** Returns this member's view, which is empty if the cluster has never been a standby. */
    Optional<StandbyStatus> status() {
        var state = visibleState();
        if (state.getPhase() == Phase.NONE) return Optional.empty();
        var status =
                StandbyTable.acceptsWrites(state.getPhase()) ? StandbyStatus.newBuilder() : sourceRevision.status();
        return Optional.of(status.setState(state)
                .setForwardsWrites(settings.forwardsWrites())
                .setExposed(StandbyTable.follows(state.getPhase()) && ports.isExposed())
                .build());
    }

    boolean acceptsWrites() {
        return StandbyTable.acceptsWrites(visibleState().getPhase());
    }

    /**
     * Checks that this member may copy the source, and has room for it.
     *
     * @param copiedBytes the size of what it has copied already, or will discard
     */
    CompletionStage<Void> beforeSeeding(SourceMember from, long copiedBytes) {
        return ports.check(from).thenCompose(isProtected -> checks.beforeSeeding(from, copiedBytes));
    }

    AuthState auth() {
        return api.state().auth();
    }

    MvccStore store() {
        return api.state().store();
    }

    long revision() {
        return store().revision();
    }

    /** Returns the last revision that was copied from the source, also after a takeover. */
    long copiedRevision() {
        long revision = revision(); // read first, because a takeover changes the state before the revision
        long promoted = state().getPromotedRevision();
        return promoted > 0 ? promoted : revision;
    }

    long nanoTime() {
        return environment.clock().nanoTime();
    }

    Duration since(long startNanos) {
        return Duration.ofNanos(nanoTime() - startNanos);
    }

    CompletionStage<?> delay(Duration time) {
        return opened.processor().delay(time);
    }

    /**
     * Proposes an update. The future completes on the applier's thread.
     *
     * @param term the only term in which this member may append it, as its leader; 0 for any
     */
    CompletableFuture<?> propose(StandbyUpdate update, long term) {
        var request = InternalRaftRequest.newBuilder()
                .setUnixMillis(api.state().proposals().unixMillis())
                .setStandbyUpdate(update);
        return api.proposeInternal(request, term);
    }

    /** Completes when this member has applied all that its own cluster has committed. */
    CompletionStage<?> catchUp() {
        return opened.catchUp();
    }

    /** Completes when this member has a revision of the source, or fails after the timeout. */
    CompletionStage<?> awaitRevision(long wanted, Duration timeout) {
        return conditions.await(timeout, () -> revision() >= wanted).thenAccept(isReached -> {
            if (isReached) return;
            throw new StandbyException("the standby is at revision " + revision()
                    + ", and has not reached the source's " + wanted + " within " + GoDuration.format(timeout));
        });
    }
}
