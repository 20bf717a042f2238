package io.actd.extensions.quota;

import com.google.protobuf.TextFormat;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.TenantPrefixes;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.grpc.metrics.MetricRegistry.MetricFamily;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.QuotaUsage;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.ApplyStep;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.StateView;
import io.actd.statemachine.operation.Command;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/** Serves {@code QuotaSet}, {@code QuotaList} and {@code Usage}, and enforces the quotas. */
public final class QuotaExtension implements Extension, StateExtension {
    public static final Bucket BUCKET = Bucket.EXTENSION_11;

    @Override
    public NamedBucket bucket() {
        return new NamedBucket(
                BUCKET, "quotas", NamedBucket.Content.DATA, "prefix quotas: they are no longer enforced");
    }

    @Override
    public Table load(Source source) {
        return QuotaTable.load(source);
    }

    @Override
    public @Nullable Command decode(InternalRaftRequest entry) {
        return entry.hasQuotaSet() ? new QuotaSet(entry.getQuotaSet()) : null;
    }

    @Override
    public Set<Integer> entryFields() {
        return Set.of(InternalRaftRequest.QUOTA_DEFAULTS_FIELD_NUMBER);
    }

    @Override
    public List<ApplyStep> applySteps() {
        return List.of(new QuotaStep());
    }

    @Override
    public void setUp(MemberSetup setup) {
        setup.addMethod(
                RpcMethod.of(ExtensionGrpc.getQuotaSetMethod(), QuotaSet::new).at("/v3/actd/quota/set"));
        setup.addMethod(
                RpcMethod.of(ExtensionGrpc.getQuotaListMethod(), QuotaList::new).at("/v3/actd/quota/list"));
        setup.addMethod(RpcMethod.forCaller(
                ExtensionGrpc.getUsageMethod(), (request, caller) -> new Usage(request, caller.deadlineNanos())));
        setup.addCallListener(new RoleLimits());
        setup.provide(TenantPrefixes.class, state -> QuotaTable.of(state).prefixes());
        setup.onOpened(member -> registerMetrics(setup.metrics(), member.api().state()));
    }

    private static void registerMetrics(MetricRegistry registry, StateView machine) {
        var labels = List.of("prefix", "resource");
        registry.gaugesPerViewer(
                "actd_quota_used", "Keys or bytes under a prefix that has a quota.", labels, (viewer, series) -> {
                    forEachQuota(machine, viewer, (prefix, usage) -> {
                        series.call((double) usage.getKeys(), prefix, "keys");
                        series.call((double) usage.getLiveBytes(), prefix, "bytes");
                        series.call((double) usage.getHistoryBytes(), prefix, "history_bytes");
                    });
                });
        registry.gaugesPerViewer(
                "actd_quota_limit", "Limit of a prefix quota, in keys or bytes.", labels, (viewer, series) -> {
                    forEachQuota(machine, viewer, (prefix, usage) -> {
                        var quota = usage.getQuota();
                        if (quota.getMaxKeys() > 0) series.call((double) quota.getMaxKeys(), prefix, "keys");
                        if (quota.getMaxBytes() > 0) series.call((double) quota.getMaxBytes(), prefix, "bytes");
                        if (usage.getHistoryLimitBytes() > 0) {
                            series.call((double) usage.getHistoryLimitBytes(), prefix, "history_bytes");
                        }
                    });
                });
    }

    /** Gives the action each quota with its label, which is a placeholder unless the viewer may list that quota. */
    private static void forEachQuota(StateView machine, Viewer viewer, BiConsumer<String, QuotaUsage> action) {
        var quotas = QuotaTable.of(machine.current());
        int index = 0;
        for (var usage : quotas.list(quotas.defaults())) {
            var prefix = usage.getQuota().getPrefix();
            var label = viewer.isMonitor() || viewer.mayRead(KeyRange.ofPrefix(prefix))
                    ? TextFormat.escapeBytes(prefix)
                    : Viewer.placeholder(index);
            index++;
            if (label.length() <= MetricFamily.MAX_LABEL_CHARS) action.accept(label, usage);
        }
    }
}
