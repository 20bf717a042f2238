package io.actd.extensions.standby;

import io.actd.extensions.Extension;
import io.actd.extensions.Flags;
import io.actd.extensions.MemberSetup;
import io.actd.extensions.OpenedMember;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.protocol.extension.StandbyStatus;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.ApplyStep;
import io.actd.statemachine.NamedBucket;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.Table;
import io.actd.statemachine.operation.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Follows the cluster that {@code --standby-of} names, serves StandbyChange, and provides {@link StatusSource}. */
public final class StandbyExtension implements Extension, StateExtension {
    /** Reports on the standby. */
    public interface StatusSource {
        /** Returns this member's view, which is empty if the cluster has never been a standby. */
        Optional<StandbyStatus> status();
    }

    /** A restore drops the bucket, so that the backup of a standby becomes an ordinary cluster. */
    @Override
    public NamedBucket bucket() {
        return new NamedBucket(
                StandbyTable.BUCKET,
                "standby",
                NamedBucket.Content.MEMBERSHIP,
                "the state of the standby: etcd follows no source, and accepts writes");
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
        var tasks = new CompletableFuture<StandbyTasks>();
        setup.onOpened(member -> tasks.complete(new StandbyTasks(new LocalMember(member, settings, environment))));
        setup.addCallListener(new StandbyAdmission(tasks::join));
        setup.addMethod(RpcMethod.of(
                ExtensionGrpc.getStandbyChangeMethod(), request -> new StandbyChange(request, tasks::join)));
        StatusSource source = () -> tasks.isDone() ? tasks.join().status() : Optional.empty();
        setup.provide(StatusSource.class, source);
        setup.onStarting(config -> new StoreReset(config, environment).runIfRequested());
        if (!settings.isEnabled()) return;

        setup.onStarting(config -> new SourceChecks(config, environment).beforeFirstStart(settings));
        setup.onOpened(member -> {
            requireUnusedOrStandby(member);
            tasks.join().start();
        });
        // Only now has the member applied its whole log.
        setup.onServing(StandbyExtension::requireUnusedOrStandby);
        setup.onClosed(() -> tasks.thenAccept(started -> started.member().close()));
        registerMetrics(setup.metrics(), () -> source.status().orElse(StandbyStatus.getDefaultInstance()));
    }

    private static void requireUnusedOrStandby(OpenedMember member) throws IOException {
        var state = member.api().state().current();
        if (Update.isUnused(state) || StandbyTable.of(state).state().getPhase() != Phase.NONE) return;
        throw new IOException(
                "the data directory \"" + member.config().dataDir()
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
