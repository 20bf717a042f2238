package io.actd.actors.raft;

import io.actd.actors.applier.PendingResponses;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.MoveLeaderResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Requests that wait for the result of a leadership transfer, by target member (spec MT-12). */
final class LeaderTransfers {
    private final PendingResponses pending;
    private final Map<Long, List<Long>> requestIds = new HashMap<>();

    LeaderTransfers(PendingResponses pending) {
        this.pending = pending;
    }

    void add(RaftNode.TransferLeadership request) {
        requestIds.computeIfAbsent(request.to(), to -> new ArrayList<>()).add(request.requestId());
    }

    /** Completes the requests that wait for this transfer. The response has no header (spec H-2). */
    void complete(long to, boolean completed) {
        var waiting = requestIds.remove(to);
        if (waiting == null) return;
        var outcome = completed
                ? Outcome.success(MoveLeaderResponse.getDefaultInstance())
                : Outcome.failure(EtcdError.TIMEOUT_LEADER_TRANSFER);
        for (long requestId : waiting) pending.complete(requestId, outcome);
    }

    void reject(RaftNode.TransferLeadership request, EtcdError error) {
        pending.complete(request.requestId(), Outcome.failure(error));
    }
}
