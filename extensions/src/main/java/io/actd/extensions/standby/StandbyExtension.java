package io.actd.extensions.standby;

import com.google.common.base.Suppliers;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.OpenedMember;
import io.actd.extensions.standby.source.GrpcTransport;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.ApplyStep;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.restore.StoreReset;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Props;
import org.jspecify.annotations.Nullable;

/** Follows the cluster that {@code --standby-of} names, serves StandbyChange, and provides {@link StatusSource}. */
public final class StandbyExtension implements Extension, StateExtension {
    /** Reports on the standby. */
    public interface StatusSource {
        /** Returns this member's view, which is empty if the cluster has never been a standby. */
        Optional<StandbyStatus> status();
    }

    private final Function<Flags, SourceTransport> transports;
    private final StoreReset storeReset;

    /** Creates the extension of a real process. */
    public StandbyExtension() {
        this(flags -> new GrpcTransport(StandbySettings.of(flags).tls()), StoreReset.DEFAULT);
    }

    /**
     * Creates the extension of a simulated process.
     *
     * @param transports connects a member with these flags to its source
     * @param storeReset resets the store of a member that discards its data
     */
    public StandbyExtension(Function<Flags, SourceTransport> transports, StoreReset storeReset) {
        this.transports = transports;
        this.storeReset = storeReset;
    }

    @Override
    public NamedBucket bucket() {
        return new NamedBucket(
                StandbyTable.BUCKET,
                "standby",
                NamedBucket.Content.MEMBERSHIP,
                "the state of the standby: etcd follows no source, and accepts writes");
    }

    /**
     * The backup of a standby becomes an ordinary cluster. One from after the takeover becomes a finished standby,
     * which ignores the flags that its members may still have.
     */
    @Override
    public void restoreMembership(Function<byte[], byte @Nullable []> stored, BiConsumer<byte[], byte[]> kept) {
        var state = StandbyTable.parse(stored.apply(StandbyTable.STATE));
        if (state.getPhase() == Phase.NONE || !StandbyTable.acceptsWrites(state.getPhase())) return;
        kept.accept(
                StandbyTable.STATE,
                state.toBuilder()
                        .setPhase(Phase.FINISHED)
                        .clearProblem()
                        .build()
                        .toByteArray());
    }

    @Override
    public Table load(StateExtension.Source source) {
        return new StandbyTable(source.backend());
    }

    @Override
    public @Nullable Command decode(InternalRaftRequest entry) {
        return entry.hasStandbyUpdate() ? new Update(entry.getStandbyUpdate()) : null;
    }

    @Override
    public List<ApplyStep> applySteps() {
        return List.of(new ReadOnlyStep());
    }

    /**
     * Gives a single member with the default peer URL a token of its own. It would otherwise get the cluster ID of a
     * source with the same defaults, and Patroni rejects a lower term under the same ID.
     */
    @Override
    public Map<String, String> defaults(Flags flags) {
        boolean isNeeded = !flags.isDefault("standby-of")
                && Stream.of("initial-cluster-token", "initial-advertise-peer-urls", "voters")
                        .filter(flags::isDeclared)
                        .allMatch(flags::isDefault);
        return isNeeded ? Map.of("initial-cluster-token", "standby-of-" + flags.text("standby-of")) : Map.of();
    }

    @Override
    public void validate(Flags flags) {
        StandbySettings.of(flags).validate();
    }

    @Override
    public void setUp(MemberSetup setup) {
        var settings = StandbySettings.of(setup.flags());
        var environment = setup.environment();
        var opened = new CompletableFuture<OpenedMember>();
        setup.onOpened(opened::complete);
        // A member without the flag needs the actor only if its cluster turns out to be a standby.
        Supplier<Running> running = Suppliers.memoize(() -> start(opened.join(), settings, setup));
        Supplier<LocalMember> member = () -> running.get().member();
        setup.addCallListener(new StandbyAdmission(settings, member));
        setup.addMethod(RpcMethod.of(
                ExtensionGrpc.getStandbyChangeMethod(),
                request -> new StandbyChange(request, () -> running.get().actor())));
        StatusSource source = () -> opened.isDone() && (settings.isEnabled() || phase(opened.join()) != Phase.NONE)
                ? member.get().status()
                : Optional.empty();
        setup.provide(StatusSource.class, source);
        setup.onStarting(
                (dataDir, walDir) -> new StandbyReset(dataDir, environment).runIfRequested(storeReset, walDir));
        if (!settings.isEnabled()) return;

        setup.onOpened(started -> {
            requireUnusedOrStandby(started);
            var unused = running.get();
        });
        // Only now has the member applied its whole log.
        setup.onServing(StandbyExtension::requireUnusedOrStandby);
        setup.onServing(serving -> member.get().startChecks.run());
        registerMetrics(setup.metrics(), () -> source.status().orElse(StandbyStatus.getDefaultInstance()));
    }

    private record Running(LocalMember member, ActorRef<Standby.Command> actor) {}

    private Running start(OpenedMember opened, StandbySettings settings, MemberSetup setup) {
        var transport = transports.apply(setup.flags());
        opened.system().classicSystem().registerOnTermination((Runnable) transport::close);
        var member = new LocalMember(opened, settings, setup.environment(), transport);
        var reset = new StandbyReset(opened.dataDir(), setup.environment());
        var actor = opened.system().systemActorOf(Standby.create(member, reset), "standby", Props.empty());
        opened.api().watch(actor);
        return new Running(member, actor);
    }

    private static Phase phase(OpenedMember member) {
        return StandbyTable.of(member.api().state().current()).state().getPhase();
    }

    private static void requireUnusedOrStandby(OpenedMember member) throws IOException {
        if (Update.isUnused(member.api().state().current()) || phase(member) != Phase.NONE) return;
        throw new IOException(
                "the data directory \"" + member.dataDir()
                        + "\" belongs to a cluster that is not a standby: remove --standby-of, or start a new cluster in an empty directory");
    }

    private static void registerMetrics(MetricRegistry metrics, Supplier<StandbyStatus> status) {
        metrics.gauges(
                "actd_standby_phase",
                "1 for the current phase of the standby.",
                List.of("phase"),
                gauge -> gauge.call(1, StandbyTable.name(status.get().getState().getPhase())));
        metrics.gauge("actd_standby_lag_revisions", "Known revisions of the source that this member lacks.", () ->
                (double) status.get().getLagRevisions());
        metrics.gauge(
                "actd_standby_lag_seconds",
                "This member has all that the source had this long ago.",
                () -> status.get().getLagMillis() / 1e3);
        metrics.gauge(
                "actd_standby_verified_timestamp_seconds",
                "When the hashes of the standby and its source last agreed; 0 for never.",
                () -> status.get().getState().getVerifiedUnixMillis() / 1e3);
    }
}
