package io.actd.simulation.client;

import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.testkit.check.Operation;
import io.actd.testkit.check.QuotaChecker;
import io.actd.testkit.check.QuotaWorkload;
import org.jspecify.annotations.Nullable;

/** Sends the rounds of a {@link QuotaWorkload} to random members, and reads the quota's usage between them. */
public final class UndoClient extends Client {
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final QuotaWorkload workload;
    private boolean hasQuota;
    private long revision;
    private @Nullable QuotaListResponse listed; // after the response with that revision

    /** Creates a client that sends nothing until it is started. */
    public UndoClient(Context context) {
        super(context, PAUSE_NANOS);
        this.workload = new QuotaWorkload(clientId, random.split());
    }

    @Override
    void runRound() {
        send(hasQuota ? QuotaListRequest.getDefaultInstance() : QuotaWorkload.SET_QUOTA, call -> {
            if (call.result() instanceof CallResult.Success(QuotaListResponse response)) listed = response;
            hasQuota |= call.succeeded();
            sendNext(call.succeeded() ? QuotaWorkload.ROUND : 0);
        });
    }

    private void sendNext(int remaining) {
        if (remaining == 0 || isStopped()) {
            start();
            return;
        }
        send(workload.next(), call -> {
            if (call.result() instanceof CallResult.Success(var response)) {
                workload.onResponse(response);
                long before = revision;
                revision = Operation.revision(response);
                if (listed != null) context.recorder().recordUsage(new QuotaChecker.Reading(before, listed, revision));
                listed = null;
            }
            sendNext(remaining - 1);
        });
    }
}
