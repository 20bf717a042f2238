package io.actd.extensions.requestid;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.backend.Bucket;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.ApplyStep;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.StateView;
import io.actd.statemachine.cluster.ClusterTable;
import java.util.List;
import java.util.Set;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Deduplicates the commands whose policy says {@code DEDUPLICATED}. A member without it ignores request IDs, as etcd
 * does.
 */
public final class RequestIdExtension implements Extension, StateExtension {
    public static final Bucket BUCKET = Bucket.EXTENSION_12;

    @Override
    public NamedBucket bucket() {
        return new NamedBucket(
                BUCKET, "requests", NamedBucket.Content.DATA, "request IDs: a retried write is applied again");
    }

    @Override
    public Table load(Source source) {
        return RequestTable.load(source.backend(), ClusterTable.of(source.state())::allows);
    }

    @Override
    public Set<Integer> entryFields() {
        return Set.of(InternalRaftRequest.CLIENT_REQUEST_ID_FIELD_NUMBER);
    }

    @Override
    public List<ApplyStep> applySteps() {
        return List.of(new RequestDeduplicator());
    }

    @Override
    public void setUp(MemberSetup setup) {
        setup.onOpened(member -> registerMetrics(setup.metrics(), member.api().state()));
    }

    private static void registerMetrics(MetricRegistry registry, StateView machine) {
        registry.gauge("actd_request_id_table_bytes", "Size of the results that are kept for retries.", () ->
                (double) RequestTable.of(machine.current()).sizeBytes());
        registry.counter(
                "actd_request_id_replays_total",
                "Retries that got the result of an earlier attempt.",
                () -> RequestTable.of(machine.current()).replays.doubleValue());
        registry.counter(
                "actd_request_id_rejections_total",
                "Request IDs that were too old, in the future or reused.",
                () -> RequestTable.of(machine.current()).rejections.doubleValue());
    }
}
