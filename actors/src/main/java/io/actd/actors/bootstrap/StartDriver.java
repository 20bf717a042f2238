package io.actd.actors.bootstrap;

import com.google.common.base.Ascii;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.bootstrap.StartProtocol.Effect;
import io.actd.actors.bootstrap.StartProtocol.Event;
import io.actd.actors.bootstrap.StartProtocol.Observation;
import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.cluster.StatusExchange;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds events to the {@link StartProtocol} of one process, executes its effects, and answers the requests of other processes. The
 * public methods are thread-safe and do not block, because they pass their work to {@link Host#schedule}.
 */
public final class StartDriver {
    /** The surroundings of the protocol: a real process, or a simulated one. */
    public interface Host {
        /** Runs the task after the delay. Tasks run one at a time and may do blocking I/O. If one throws, the process must stop. */
        void schedule(Duration delay, Runnable task);

        /** Resolves the addresses in the flags. The stage must not fail. */
        CompletionStage<List<String>> discover();

        /** Sends one request. The stage fails if the address is unreachable, or does not respond in time. */
        CompletionStage<ClusterInfoResponse> ask(String address, ClusterInfoRequest request, Runnable onConnected);

        /** Moves the files of the former member out of the way. */
        void setFilesAside();

        /** Starts the member of a process that had no usable WAL. */
        void startMember(StartMember member);

        /** Warms up the process until {@link #serve} is called. The stage completes with the reason if that fails. */
        CompletionStage<String> warmUp();

        void serve();

        /** Restarts the member, whose data directory now has the {@link MarkerFile#SUPERSEDED}. */
        void onSuperseded();

        /** Ends the start, or stops the member. */
        void stop(Stop stop);
    }

    private static final Logger log = LoggerFactory.getLogger(StartDriver.class);
    private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(1);

    private final StartFlags flags;
    private final MemberConfig config;
    private final Environment environment;
    private final Host host;
    private final long processId;
    private final long startNanos;

    private final MembershipMode.JoinHandler joinHandler;

    // Confined to the tasks of the host.
    private @Nullable StartProtocol protocol;
    private @Nullable DiskIdentity disk;
    private boolean rejoins;
    private List<String> formerPeerUrls = List.of();
    private @Nullable MemberApi member;
    private boolean caughtUp;
    private boolean discovering;
    private long discoveredNanos;

    private volatile String notReadyReason = StartState.STARTING;

    /** @param config of which only the directories are used */
    public StartDriver(StartFlags flags, MemberConfig config, Environment environment, Host host) {
        this.flags = flags;
        this.config = config;
        this.environment = environment;
        this.host = host;
        this.processId = environment.random().nextLong() | 1;
        this.startNanos = environment.clock().nanoTime();
        this.discoveredNanos = startNanos - DISCOVERY_INTERVAL.toNanos();
        this.joinHandler = flags.mode().joinHandler(environment.clock(), flags.electionTimeout());
    }

    /** Begins the protocol of a process whose disk has no WAL. */
    public void start() {
        begin(() -> {
            disk = DiskIdentity.claim(environment, config.walDir(), flags.name());
            return StartProtocol.first(flags, processId, observe(), disk);
        });
    }

    /**
     * Begins the protocol of a former member, which joins under a new ID and only then gives up its files.
     *
     * @param formerPeerUrls addresses to ask besides those in the flags
     */
    public void rejoin(List<String> formerPeerUrls) {
        begin(() -> {
            var former = DiskIdentity.read(environment.disk(), config.walDir());
            boolean duplicate = MarkerFile.SUPERSEDED
                    .read(environment.disk(), config.dataDir())
                    .isPresent();
            long incarnationId = former == null || !former.used() || duplicate
                    ? 0
                    : former.incarnation().id();
            rejoins = true;
            disk = DiskIdentity.generate(environment, flags.name());
            this.formerPeerUrls = formerPeerUrls;
            return StartProtocol.rejoin(flags, processId, observe(), disk, incarnationId);
        });
    }

    /** Begins the protocol of a member with this WAL. The caller starts that member itself. */
    public void restart(WalMetadata wal) {
        begin(() -> {
            var stored = DiskIdentity.read(environment.disk(), config.walDir());
            return StartProtocol.restart(
                    flags, processId, observe(), wal, stored == null ? Incarnation.UNKNOWN : stored.incarnation());
        });
    }

    private void begin(Supplier<StartProtocol> initial) {
        execute(() -> {
            protocol = initial.get();
            onTimer();
        });
    }

    /** Reports that the member has opened its files and takes part in elections. */
    public void onOpened(MemberApi opened) {
        execute(() -> {
            member = opened;
            opened.reportStarting(true);
            step(new StartProtocol.Tick());
        });
    }

    /** Reports that the member has applied everything that was committed before it started. */
    public void onCaughtUp() {
        execute(() -> {
            caughtUp = true;
            step(new StartProtocol.Tick());
        });
    }

    /** Reports that a member of another incarnation with these peer URLs has tried to connect. */
    public void onContacted(List<String> peerUrls) {
        execute(() -> step(new StartProtocol.Contacted(peerUrls)));
    }

    /** Answers the request of another process. The stage does not complete if this process is stopping. */
    public CompletionStage<ClusterInfoResponse> onRequest(ClusterInfoRequest request) {
        var response = new CompletableFuture<ClusterInfoResponse>();
        execute(() -> response.complete(respond(request)));
        return response;
    }

    /** See {@link StartProtocol#notReadyReason}. */
    public String notReadyReason() {
        return notReadyReason;
    }

    private void execute(Runnable task) {
        host.schedule(Duration.ZERO, task);
    }

    private ClusterInfoResponse respond(ClusterInfoRequest request) {
        step(new StartProtocol.Requested(request));
        var response = protocol().response(request).toBuilder();
        if (member == null) return response.build();
        response.mergeFrom(
                        ClusterInfoService.describe(member, caughtUp, request).build())
                .setUptimeSeconds(
                        TimeUnit.NANOSECONDS.toSeconds(environment.clock().nanoTime() - startNanos));
        if (request.getReplacement() != 0)
            ClusterInfoService.registerDisk(member, request.getAbout(), request.getReplacement());
        var rejection = caughtUp && request.hasJoin() ? joinHandler.onRequest(request.getJoin(), member) : null;
        return (rejection == null ? response : response.setRejection(rejection)).build();
    }

    private StartProtocol protocol() {
        return Objects.requireNonNull(protocol);
    }

    private void onTimer() {
        if (!discovering && environment.clock().nanoTime() - discoveredNanos >= DISCOVERY_INTERVAL.toNanos()) {
            discovering = true;
            discoveredNanos = environment.clock().nanoTime();
            host.discover()
                    .thenAccept(addresses -> execute(() -> {
                        discovering = false;
                        step(new StartProtocol.Discovered(Stream.concat(addresses.stream(), formerPeerUrls.stream())
                                .toList()));
                    }));
        }
        step(new StartProtocol.Tick());
        host.schedule(protocol().tickInterval(), this::onTimer);
    }

    private Observation observe() {
        var clock = environment.clock();
        return new Observation(
                clock.nanoTime(), clock.epochMillis(), member == null ? null : LocalMember.of(member, caughtUp));
    }

    private void step(Event event) {
        var effects = protocol().step(event, observe());
        notReadyReason = protocol().notReadyReason();
        if (member != null) member.setNotReadyReason(notReadyReason);
        effects.forEach(this::execute);
    }

    private void execute(Effect effect) {
        switch (effect) {
            case StartProtocol.Ask(var query) -> ask(query);
            case StartProtocol.RecordIncarnation(var incarnation) -> record(incarnation);
            case StartMember start -> startMember(start);
            case StartProtocol.Introduce(var found) -> member().introduce(found);
            case StartProtocol.ChangeMembers(var change) -> member().changeMembers(change, outcome -> {});
            case StartProtocol.ReportOtherCluster(var address) ->
                member().listener().onEvent(new MemberEvent.OtherIncarnationSeen(List.of(address)));
            case StartProtocol.PollPeers(var delay) -> host.schedule(delay, this::pollPeers);
            case StartProtocol.StartWarmUp start -> {
                log.atInfo().addKeyValue("duration", flags.warmUp()).log("warming up before serving clients");
                host.warmUp().thenAccept(reason -> execute(() -> step(new StartProtocol.WarmUpFailed(reason))));
            }
            case StartProtocol.EndWarmUp(var reason) ->
                log.atInfo().addKeyValue("reason", reason).log("ended or skipped the warm-up");
            case StartProtocol.Serve serve -> {
                member().reportStarting(false);
                host.serve();
            }
            case StartProtocol.Warn(var message, var fields) -> {
                var line = log.atWarn();
                for (var field : fields.entrySet()) line = line.addKeyValue(field.getKey(), field.getValue());
                line.log(message);
            }
            case StartProtocol.Supersede(var existing) -> {
                MarkerFile.SUPERSEDED.write(environment, config.dataDir(), existing);
                host.onSuperseded();
            }
            case Stop stop -> host.stop(stop);
        }
    }

    private MemberApi member() {
        return Objects.requireNonNull(member);
    }

    private void pollPeers() {
        long self = member().memberId();
        member().statuses().thenAccept(statuses -> {
            var serving = new HashSet<Long>();
            var silent = new HashSet<Long>();
            for (var status : statuses) {
                long id = status.getMember().getID();
                if (id == self) continue;
                if (!StatusExchange.hasResponded(status)) silent.add(id);
                else if (!status.getStarting()
                        && !status.getStopping()
                        && status.getProblem().isEmpty()) serving.add(id);
            }
            execute(() -> step(new StartProtocol.PeersPolled(serving, silent)));
        });
    }

    private void ask(Query query) {
        var connected = new AtomicBoolean();
        Runnable onConnected = () -> {
            connected.set(true);
            execute(() -> step(new StartProtocol.Connected(query)));
        };
        host.ask(query.address(), query.request(), onConnected).whenComplete((response, failure) -> {
            var event = failure == null
                    ? new StartProtocol.Responded(query, response)
                    : new StartProtocol.Failed(query, connected.get(), describe(failure, connected.get()));
            execute(() -> step(event));
        });
    }

    private static String describe(Throwable failure, boolean connected) {
        var cause = failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return connected && cause instanceof TimeoutException
                ? "connected, but no response; the peer is busy or paused, or does not accept this member's TLS settings"
                : Ascii.truncate(cause.toString(), 300, "...");
    }

    private void record(Incarnation incarnation) {
        disk = Objects.requireNonNull(disk).withIncarnation(incarnation, environment, config.walDir());
    }

    private void startMember(StartMember start) {
        if (start.start() == MemberConfig.Start.JOIN)
            log.atInfo()
                    .addKeyValue("cluster-id", MemberIds.hex(start.clusterId()))
                    .log("found the cluster to join");
        if (rejoins) host.setFilesAside();
        formerPeerUrls = List.of();
        record(start.incarnation());
        host.startMember(start);
    }
}
