package io.actd.grpc.service;

import static io.actd.grpc.call.Permission.CHECKED_LATER;
import static io.actd.grpc.call.Permission.USER;

import io.actd.grpc.call.Requires;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.Extension;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.LeaseListResponse;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.QuotaSetResponse;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.extension.RevisionAtRequest;
import io.actd.protocol.extension.RevisionAtResponse;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.extension.SearchResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageResponse;
import java.util.concurrent.CompletionStage;

/** {@code actdpb.Extension}: the methods that only actd has. */
public final class ExtensionService implements Extension {
    private final UsageCalls usage;
    private final TimeTravel timeTravel;
    private final LocalReads localReads;
    private final ClusterStatusReporter status;

    /** Creates the service, which delegates each method. */
    public ExtensionService(
            UsageCalls usage, TimeTravel timeTravel, LocalReads localReads, ClusterStatusReporter status) {
        this.usage = usage;
        this.timeTravel = timeTravel;
        this.localReads = localReads;
        this.status = status;
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<UsageResponse> usage(UsageRequest request) {
        return usage.usage(request);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<QuotaSetResponse> quotaSet(QuotaSetRequest request) {
        return usage.quotaSet(request);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<QuotaListResponse> quotaList(QuotaListRequest request) {
        return usage.quotaList(request);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<RevisionAtResponse> revisionAt(RevisionAtRequest request) {
        return timeTravel.revisionAt(request);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<ChangesResponse> changes(ChangesRequest request) {
        return timeTravel.changes(request);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<UndoResponse> undo(UndoRequest request) {
        return timeTravel.undo(request);
    }

    @Override
    @Requires(value = CHECKED_LATER, voter = false)
    public CompletionStage<SearchResponse> search(SearchRequest request) {
        return localReads.search(request);
    }

    @Override
    @Requires(value = CHECKED_LATER, voter = false)
    public CompletionStage<LeaseListResponse> leaseList(LeaseListRequest request) {
        return localReads.leaseList(request);
    }

    @Override
    @Requires(value = USER, voter = false)
    public CompletionStage<ClusterStatusResponse> clusterStatus(ClusterStatusRequest request) {
        return status.report();
    }

    @Override
    @Requires(value = CHECKED_LATER, voter = false)
    public CompletionStage<ReadLogResponse> readLog(ReadLogRequest request) {
        return localReads.readLog(request);
    }
}
