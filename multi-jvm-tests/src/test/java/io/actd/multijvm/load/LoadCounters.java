package io.actd.multijvm.load;

import com.google.protobuf.Message;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;

/** Records and counts the results of a {@link ConcurrentLoad}. */
final class LoadCounters implements ConcurrentLoad.Listener {
    private final HistoryRecorder recording;
    private final int client;
    private final AtomicInteger answered = new AtomicInteger();
    private final AtomicInteger refused = new AtomicInteger();

    LoadCounters(HistoryRecorder recording, int client) {
        this.recording = recording;
        this.client = client;
    }

    @Override
    public void answered(String server, Message request, long begin, Message response) {
        recording.answered(client, server, request, begin, response);
        answered.incrementAndGet();
    }

    @Override
    public void failed(String server, Message request, long begin, Status status) {
        if (recording.failed(client, server, request, begin, status) == CallOutcome.REFUSED) {
            refused.incrementAndGet();
        }
    }

    /** The results of this many requests in this time. */
    LoadResult pace(int sent, long nanos) {
        return new LoadResult(answered.get(), refused.get(), sent, nanos);
    }
}
