package io.actd.multijvm.load;

import com.google.protobuf.Message;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;

/** Records and counts the results of a {@link ConcurrentLoad}. */
final class LoadCounters implements ConcurrentLoad.Listener {
    private final HistoryRecorder recorder;
    private final int client;
    private final AtomicInteger succeeded = new AtomicInteger();
    private final AtomicInteger rejected = new AtomicInteger();

    LoadCounters(HistoryRecorder recorder, int client) {
        this.recorder = recorder;
        this.client = client;
    }

    @Override
    public void onResponse(String server, Message request, long begin, Message response) {
        recorder.onResponse(client, server, request, begin, response);
        succeeded.incrementAndGet();
    }

    @Override
    public void onFailure(String server, Message request, long begin, Status status) {
        if (recorder.onFailure(client, server, request, begin, status) == CallOutcome.REJECTED) {
            rejected.incrementAndGet();
        }
    }

    /** The results of this many requests in this time. */
    LoadResult toResult(int sent, long nanos) {
        return new LoadResult(succeeded.get(), rejected.get(), sent, nanos);
    }
}
