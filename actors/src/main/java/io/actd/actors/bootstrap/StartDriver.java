package io.actd.actors.bootstrap;

import com.google.common.base.Ascii;
import io.actd.actors.api.MemberEvent;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.StartProtocol.Effect;
import io.actd.actors.bootstrap.StartProtocol.Event;
import io.actd.actors.bootstrap.StartProtocol.Observation;
import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.bootstrap.StartProtocol.Stop;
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
import io.actd.statemachine.cluster.ClusterTable;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Feeds events to the {@link StartProtocol} of one process, executes its effects, and answers the requests of other
 * processes.
 *
 * <p>It is a child of the member, and runs on a blocking dispatcher because it writes files. On failure: the member
 * exits.
 */
public final class StartDriver extends AbstractMatchingBehavior<StartDriver.Command> {
    /** The messages of the driver. */
    public sealed interface Command extends DeadLetterSuppression {}

    /** The member has opened its files and takes part in elections. */
    public record Opened(MemberApi member) implements Command {}

    /** Passes an event to the protocol. */
    public record Step(Event event) implements Command {
        /** Returns the step for a member that has loaded an outdated store with this cluster. */
        public static Step loadedOutdated(ClusterTable cluster) {
            return new Step(new StartProtocol.LoadedOutdated(
                    cluster.all(), cluster.membership().voters()));
        }
    }

    /** The request of another process. */
    public record Request(ClusterInfoRequest request, ActorRef<ClusterInfoResponse> replyTo) implements Command {}

    private record Discovered(List<String> addresses) implements Command {}

    private record Tick() implements Command {}

    /** Reports to the member. */
    public sealed interface Report {}

    /** A process without a usable WAL has become this member. */
    public record Accepted(StartMember as) implements Report {}

    /** {@link StartProtocol#notReadyReason} has changed. */
    public record NotReady(String reason) implements Report {}

    /** The member may write to its outdated store. */
    public record Upgrade() implements Report {}

    /** The member may serve clients. */
    public record Serve() implements Report {}

    /** The member must exit. */
    public record Rejected(Stop stop) implements Report {}

    /** What the protocol of one start needs. */
    public record Settings(StartFlags flags, StartMode mode, Host host) {}

    /** The surroundings of the protocol: a real process, or a simulated one. */
    public interface Host {

        /** Resolves the addresses in the flags. The stage must not fail. */
        CompletionStage<List<String>> discover();

        /** Sends one request. The stage fails if the address is unreachable, or does not respond in time. */
        CompletionStage<ClusterInfoResponse> ask(String address, ClusterInfoRequest request, Runnable onConnected);

        /** Moves the files of the former member out of the way. */
        void setFilesAside();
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

    private final ActorRef<Command> self;
    private final ActorRef<Report> owner;
    private final StartMode mode;
    private final StartProtocol protocol;
    private @Nullable DiskIdentity disk;
    private List<String> formerPeerUrls = List.of();
    private @Nullable MemberApi member;
    private boolean discovering;
    private long discoveredNanos;
    private String notReadyReason = "";

    /** Creates the behavior. It uses only the directories of {@code config}. */
    public static Behavior<Command> create(
            Settings settings, MemberConfig config, Environment environment, ActorRef<Report> owner) {
        return Behaviors.setup(context -> new StartDriver(context, settings, config, environment, owner));
    }

    private StartDriver(
            ActorContext<Command> context,
            Settings settings,
            MemberConfig config,
            Environment environment,
            ActorRef<Report> owner) {
        super(context);
        this.self = context.getSelf();
        this.owner = owner;
        this.flags = settings.flags();
        this.mode = settings.mode();
        this.host = settings.host();
        this.config = config;
        this.environment = environment;
        this.processId = environment.random().nextLong() | 1;
        this.startNanos = environment.clock().nanoTime();
        this.discoveredNanos = startNanos - DISCOVERY_INTERVAL.toNanos();
        this.joinHandler = flags.mode().joinHandler(environment.clock(), flags.electionTimeout());
        this.protocol = switch (mode) {
            case StartMode.First() -> first();
            case StartMode.Rejoin(var urls) -> rejoin(urls);
            case StartMode.Restart(var wal) -> restart(wal);
        };
        onTimer();
    }

    private StartProtocol first() {
        disk = DiskIdentity.claim(environment, config.walDir(), flags.name());
        return StartProtocol.first(flags, processId, observe(), disk);
    }

    private StartProtocol rejoin(List<String> urls) {
        var former = DiskIdentity.read(environment.disk(), config.walDir());
        boolean duplicate =
                MarkerFile.SUPERSEDED.read(environment.disk(), config.dataDir()).isPresent();
        long incarnationId = former == null || !former.used() || duplicate
                ? 0
                : former.incarnation().id();
        disk = DiskIdentity.generate(environment, flags.name());
        formerPeerUrls = urls;
        return StartProtocol.rejoin(flags, processId, observe(), disk, incarnationId);
    }

    private StartProtocol restart(WalMetadata wal) {
        var stored = DiskIdentity.read(environment.disk(), config.walDir());
        return StartProtocol.restart(
                flags, processId, observe(), wal, stored == null ? Incarnation.UNKNOWN : stored.incarnation());
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Opened opened -> {
                member = opened.member();
                step(new StartProtocol.Tick());
            }
            case Discovered(var addresses) -> {
                discovering = false;
                step(new StartProtocol.Discovered(Stream.concat(addresses.stream(), formerPeerUrls.stream())
                        .toList()));
            }
            case Step(var event) -> step(event);
            case Request(var request, var replyTo) -> replyTo.tell(respond(request));
            case Tick() -> onTimer();
        }
        return this;
    }

    private ClusterInfoResponse respond(ClusterInfoRequest request) {
        step(new StartProtocol.Requested(request));
        var response = protocol.response(request).toBuilder();
        if (member == null) return response.build();
        boolean caughtUp = member.serviceStatus().caughtUp();
        response.mergeFrom(
                        ClusterInfoService.describe(member, caughtUp, request).build())
                .setUptimeSeconds(
                        TimeUnit.NANOSECONDS.toSeconds(environment.clock().nanoTime() - startNanos));
        if (request.getReplacement() != 0) {
            ClusterInfoService.registerDisk(member, request.getAbout(), request.getReplacement());
        }
        var rejection = caughtUp && request.hasJoin() ? joinHandler.onRequest(request.getJoin(), member) : null;
        return (rejection == null ? response : response.setRejection(rejection)).build();
    }

    private void onTimer() {
        if (!discovering && environment.clock().nanoTime() - discoveredNanos >= DISCOVERY_INTERVAL.toNanos()) {
            discovering = true;
            discoveredNanos = environment.clock().nanoTime();
            host.discover().thenAccept(addresses -> self.tell(new Discovered(addresses)));
        }
        step(new StartProtocol.Tick());
        getContext().scheduleOnce(protocol.tickInterval(), self, new Tick());
    }

    private Observation observe() {
        var clock = environment.clock();
        return new Observation(clock.nanoTime(), clock.epochMillis(), member == null ? null : LocalMember.of(member));
    }

    private void step(Event event) {
        var effects = protocol.step(event, observe());
        var reason = protocol.notReadyReason();
        if (!reason.equals(notReadyReason)) owner.tell(new NotReady(reason));
        notReadyReason = reason;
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
            case StartProtocol.Upgrade upgrade -> owner.tell(new Upgrade());
            case StartProtocol.Serve serve -> owner.tell(new Serve());
            case StartProtocol.Warn(var message, var fields) -> {
                var line = log.atWarn();
                for (var field : fields.entrySet()) line = line.addKeyValue(field.getKey(), field.getValue());
                line.log(message);
            }
            case StartProtocol.Supersede(var existing) -> {
                MarkerFile.SUPERSEDED.write(environment, config.dataDir(), existing);
                execute(new Stop(Stop.Cause.SUPERSEDED, "this member has bootstrapped a cluster that exists already"));
            }
            case Stop stop -> owner.tell(new Rejected(stop));
        }
    }

    private MemberApi member() {
        return Objects.requireNonNull(member);
    }

    private void ask(Query query) {
        var connected = new AtomicBoolean();
        Runnable onConnected = () -> {
            connected.set(true);
            self.tell(new Step(new StartProtocol.Connected(query)));
        };
        host.ask(query.address(), query.request(), onConnected).whenComplete((response, failure) -> {
            var event = failure == null
                    ? new StartProtocol.Responded(query, response)
                    : new StartProtocol.Failed(query, connected.get(), describe(failure, connected.get()));
            self.tell(new Step(event));
        });
    }

    private static String describe(Throwable failure, boolean connected) {
        var cause = failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return connected && cause instanceof TimeoutException
                ? "connected, but no response; the peer is busy or paused, or"
                        + " does not accept this member's TLS settings"
                : Ascii.truncate(cause.toString(), 300, "...");
    }

    private void record(Incarnation incarnation) {
        disk = Objects.requireNonNull(disk).withIncarnation(incarnation, environment, config.walDir());
    }

    private void startMember(StartMember start) {
        if (start.start() == MemberConfig.Start.JOIN) {
            log.atInfo()
                    .addKeyValue("cluster-id", MemberIds.hex(start.clusterId()))
                    .log("found the cluster to join");
        }
        if (mode instanceof StartMode.Rejoin) host.setFilesAside();
        formerPeerUrls = List.of();
        record(start.incarnation());
        owner.tell(new Accepted(start));
    }
}
