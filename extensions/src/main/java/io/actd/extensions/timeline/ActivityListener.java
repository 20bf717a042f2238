package io.actd.extensions.timeline;

import io.actd.requests.Call;
import io.actd.requests.CallListener;
import io.actd.requests.RpcMethod;
import io.actd.requests.scheduler.Flow;

/** Records the calls of all clients in a {@link RecentActivity}. */
record ActivityListener(RecentActivity activity) implements CallListener {
    @Override
    public Observer onBegin(RpcMethod<?> method, Call call) {
        return new CallMeter(activity, method, call);
    }

    @Override
    public void onUnserved(Flow flow, long queuedNanos, boolean rejected) {
        var client = activity.of(flow.client(), activity.nanoTime());
        client.addRequest(0);
        client.addResponse(0, queuedNanos, 0);
        if (rejected) client.addRejection();
    }
}
