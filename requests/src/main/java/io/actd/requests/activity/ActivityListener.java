package io.actd.requests.activity;

import io.actd.requests.Call;
import io.actd.requests.CallListener;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcMethod;
import io.actd.requests.scheduler.Flow;

/** Records the calls of all clients in a {@link RecentActivity}. */
public record ActivityListener(RecentActivity activity) implements CallListener {
    /** Returns the activity of a processor that has such a listener. */
    public static RecentActivity activityOf(RequestProcessor processor) {
        for (var listener : processor.listeners()) if (listener instanceof ActivityListener(var found)) return found;
        throw new IllegalStateException("the activity of clients is not recorded");
    }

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
