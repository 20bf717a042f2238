package io.actd.extensions.standby;

import com.google.common.collect.Comparators;
import io.actd.extensions.TerminalText;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the blocking tasks of a standby on one member. A task keeps nothing from one run to the next but its connection,
 * so a failure, a restart and a new leader all lead to the same thing: a new run from the applied state. Thread-safe.
 */
final class StandbyTasks {
    /** The pause between two runs of a task. */
    static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger log = LoggerFactory.getLogger(StandbyTasks.class);

    /** Polls take at most a fifth of the time, because the source lists all its leases for each. */
    private static final int PAUSE_PER_POLL_TIME = 4;

    private static final Duration MAX_PAUSE = Duration.ofMinutes(1);

    private static final String NO_AUTH = "the source has no authentication, so the standby refuses clients and"
            + " a takeover: enable authentication on the source, or restart the standby without --root-password-file";

    private interface LeaderTask {
        void run(SourceClient source, UpdateProposer proposer) throws IOException;
    }

    /** @param repeated false for the first failure in a row, which is usual when a token expires or a member stops */
    private record Failure(String reason, boolean repeated) {}

    private final LocalMember member;
    private final SourceRevision sourceRevision;
    private final Map<String, Failure> failures = new ConcurrentSkipListMap<>();
    private final AtomicBoolean runsCommand = new AtomicBoolean();
    private volatile boolean isWatching;
    private volatile long comparedUnixMillis;
    private volatile Phase loggedPhase = Phase.NONE;

    StandbyTasks(LocalMember member) {
        this.member = member;
        this.sourceRevision = new SourceRevision(member);
    }

    LocalMember member() {
        return member;
    }

    SourceRevision sourceRevision() {
        return sourceRevision;
    }

    Optional<StandbyStatus> status() {
        var state = member.visibleState();
        if (state.getPhase() == Phase.NONE) return Optional.empty();
        var status =
                StandbyTable.acceptsWrites(state.getPhase()) ? StandbyStatus.newBuilder() : sourceRevision.status();
        return Optional.of(status.setState(state).build());
    }

    /** Runs a command of the operator, and returns its notes. */
    CompletionStage<List<String>> run(StandbyChangeRequest request) {
        EtcdError.STANDBY_FAILED.throwIf(runsCommand.getAndSet(true), "this member is running another command");
        return CompletableFuture.supplyAsync(
                () -> {
                    try (var source = new SourceClient(member.settings)) {
                        var notes = new Takeover(member, source, request).run(status().orElseThrow());
                        notes.forEach(log::info);
                        return notes;
                    } catch (RuntimeException e) {
                        log.warn(
                                "the command {} of the standby has failed: {}",
                                request.getAction(),
                                StandbyException.reason(e));
                        throw new RequestException(EtcdError.STANDBY_FAILED, StandbyException.reason(e));
                    } finally {
                        runsCommand.set(false);
                    }
                },
                member.executor());
    }

    void start() {
        member.executor().execute(sourceRevision::run);
        repeat("phase", 0, source -> onTick());
        repeat("copy", 0, source -> asLeader(source, this::copy));
        repeat("poll", PAUSE_PER_POLL_TIME, source -> asLeader(source, this::poll));
        repeat("verify", PAUSE_PER_POLL_TIME, source -> asLeader(source, this::verify));
    }

    /** Runs a task again and again. After each run it pauses for this multiple of the run's time. */
    private void repeat(String name, int pauseFactor, Consumer<SourceClient> task) {
        member.executor().execute(() -> {
            try (var source = new SourceClient(member.settings)) {
                while (member.state().getPhase() != Phase.FINISHED) {
                    long startNanos = member.nanoTime();
                    runOnce(name, source, task);
                    var pause = Comparators.min(member.since(startNanos).multipliedBy(pauseFactor), MAX_PAUSE);
                    long epoch = member.state().getEpoch();
                    do {
                        member.pause(INTERVAL);
                        pause = pause.minus(INTERVAL);
                    } while (pause.isPositive() && member.state().getEpoch() == epoch);
                }
            } catch (RuntimeException e) {
                log.debug("the member has stopped", e);
            }
        });
    }

    private void runOnce(String name, SourceClient source, Consumer<SourceClient> task) {
        try {
            task.accept(source);
            failures.remove(name);
        } catch (StandbyException.TooLarge e) {
            failures.put(name, new Failure(StandbyException.reason(e), true));
            member.pause(MAX_PAUSE);
        } catch (RuntimeException e) {
            member.requireOpen();
            source.rotate();
            var failure = new Failure(StandbyException.reason(e), failures.containsKey(name));
            // The reason stays while the task fails in the same way at each member of the source in turn.
            failures.merge(
                    name,
                    failure,
                    (old, next) ->
                            old.repeated() && e instanceof RpcException call && call.isUnanswered() ? old : next);
            if (!failure.repeated()) log.info("the standby's task \"{}\" has ended: {}", name, failure.reason());
        }
    }

    private void asLeader(SourceClient source, LeaderTask task) {
        var status = member.api.status();
        if (!status.isLeader() || !member.api.state().members().allows(Feature.STANDBY)) return;
        member.catchUp();
        var proposer = new UpdateProposer(member, status.term());
        try {
            task.run(source, proposer);
        } catch (IOException e) {
            throw new UncheckedIOException(StandbyException.reason(e), e);
        } catch (StandbyException.Diverged e) {
            if (proposer.state.getPhase() != Phase.FOLLOWING) throw e;
            proposer.commit(StandbyState.newBuilder().setPhase(Phase.STOPPED).setProblem(StandbyException.reason(e)));
        }
    }

    private void copy(SourceClient source, UpdateProposer proposer) throws IOException {
        var phase = proposer.state.getPhase();
        if (phase == Phase.NONE || (phase == Phase.CLEARING && isCleared(proposer.state))) {
            proposer.commit(StandbyState.newBuilder().setPhase(Phase.SEEDING).setSource(member.settings.source()));
            asLeader(source, this::copy);
        } else if (phase == Phase.SEEDING) {
            new Seeder(member, proposer, () -> failures.remove("copy")).seed(source);
            asLeader(source, this::copy);
        } else if (StandbyTable.follows(phase)) {
            try {
                new Replicator(member, proposer, sourceRevision).follow(source, () -> {
                    isWatching = true;
                    failures.remove("copy");
                });
            } finally {
                isWatching = false;
            }
        }
    }

    private void poll(SourceClient source, UpdateProposer proposer) throws IOException {
        var state = proposer.state;
        var poller = new Poller(member, source, proposer);
        if (state.getPhase() == Phase.FOLLOWING) {
            // Only a watch that has resumed proves that the leases and users belong to the same history.
            if (isWatching) poller.poll();
        } else if (state.getPhase() == Phase.PROMOTED) {
            long revision = source.onAnyMember(() -> source.header(member)).getRevision();
            poller.holdLeasesThatLiveOnTheSource();
            StandbyException.throwIf(
                    revision != state.getPromotedRevision()
                            || !new Fence(member, source).isRaised(state.getEpoch() - 1),
                    "the fence was lifted, so the source accepts writes that this cluster does not get: stop the source");
        }
    }

    private void verify(SourceClient source, UpdateProposer proposer) throws IOException {
        long now = member.environment.clock().epochMillis();
        long last = Math.max(comparedUnixMillis, proposer.state.getVerifiedUnixMillis());
        if (proposer.state.getPhase() != Phase.FOLLOWING
                || Math.abs(now - last) < member.settings.hashInterval().toMillis()) {
            return;
        }
        source.onAnyMember(source::header);
        var result = new Verifier(member, source).verify();
        if (last != 0) new Poller(member, source, proposer).copyUsers(true);
        proposer.commit(result.change());
        comparedUnixMillis = now;
    }

    /** Logs a new phase, clears this member if that is due, and lets all members know the leader's problems. */
    private void onTick() {
        var state = member.state();
        if (state.getPhase() != loggedPhase) {
            loggedPhase = state.getPhase();
            log.info(
                    "the phase of the standby of {} is {}",
                    state.getSource(),
                    StandbyTable.name(loggedPhase),
                    TerminalText.SHOWN);
            if (loggedPhase == Phase.STOPPED) log.error("the standby has stopped: {}", state.getProblem());
        }
        if (state.getPhase() == Phase.CLEARING && !isCleared(state)) clear();
        var status = member.api.status();
        var proposer = new UpdateProposer(member, status.term());
        state = proposer.state;
        if (!status.isLeader()
                || state.getPhase() == Phase.NONE
                || state.getPhase() == Phase.STOPPED
                || state.getPhase() == Phase.FINISHED) {
            return;
        }
        var problem = failures.values().stream()
                .filter(Failure::repeated)
                .map(Failure::reason)
                .findFirst()
                .orElse(state.getPhase() == Phase.FOLLOWING && lacksRequiredAuth() ? NO_AUTH : "");
        if (problem.equals(state.getProblem()) && member.settings.source().equals(state.getSource())) return;
        if (!problem.isEmpty()) log.warn("the standby has a problem: {}", problem);
        proposer.commit(StandbyState.newBuilder().setProblem(problem).setSource(member.settings.source()));
    }

    private boolean lacksRequiredAuth() {
        return member.settings.requiresAuth() && !member.api.state().auth().enabled();
    }

    private boolean isCleared(StandbyState state) {
        return member.api.disk().incarnation().id() == state.getClearedIncarnation();
    }

    /** Waits for the peers first, because they cannot learn the phase from a member of the new incarnation. */
    private void clear() {
        long index = member.api.state().appliedIndex();
        member.join(member.api.afterFlush());
        do {
            member.pause(INTERVAL);
        } while (member.join(member.api.statuses()).stream()
                .anyMatch(peer -> peer.getReachable() && peer.getAppliedIndex() < index));
        new StoreReset(member.opened.config(), member.environment).request();
        member.opened.reopen().accept("the standby is seeded again");
        member.join(new CompletableFuture<>()); // fails when the member has stopped
    }
}
