package io.actd.multijvm.cluster;

import com.google.protobuf.Message;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.testkit.check.Operation;
import io.actd.testkit.check.QuotaChecker;
import io.actd.testkit.check.QuotaWorkload;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Sends the rounds of a {@link QuotaWorkload}, and reads the quota's usage between them. Each write has a request ID,
 * and is retried at the next member until its outcome is known. The history has all attempts as one operation, so its
 * checkers find a write that was applied twice, and a retry with another response than the original one.
 */
final class QuotaWriter {
    private static final Duration PAUSE = Duration.ofMillis(300);
    private static final int MAX_ATTEMPTS = 30;
    /** One response in this many is ignored, as if it were lost. */
    private static final int RESPONSES_PER_LOSS = 10;

    private final RecordingClient client;
    private final SplittableRandom random;
    private final BooleanSupplier stopped;
    private final QuotaWorkload workload;
    private final Queue<QuotaChecker.Reading> readings = new ConcurrentLinkedQueue<>();
    private final AtomicLong repeated = new AtomicLong();
    private boolean hasQuota;
    private long requestIds;

    QuotaWriter(RecordingClient client, SplittableRandom random, BooleanSupplier stopped) {
        this.client = client;
        this.random = random;
        this.stopped = stopped;
        this.workload = new QuotaWorkload(client.number(), random.split());
    }

    /** Runs one round, and returns whether the connection is still usable. */
    boolean runRound() {
        LockSupport.parkNanos(PAUSE.toNanos());
        try {
            if (!hasQuota) client.connection().call(ExtensionGrpc.getQuotaSetMethod(), QuotaWorkload.SET_QUOTA);
            hasQuota = true;
            readUsage(client.connection());
        } catch (StatusRuntimeException e) {
            return false;
        }
        for (int i = 0; i < QuotaWorkload.ROUND && !stopped.getAsBoolean(); i++) {
            var request = workload.next();
            client.record(request, () -> callWithRetries(request));
        }
        return true;
    }

    private void readUsage(EtcdClient connection) {
        long from = Operation.revision(connection.call(KVGrpc.getRangeMethod(), QuotaWorkload.READ));
        var listed = connection.call(ExtensionGrpc.getQuotaListMethod(), QuotaListRequest.getDefaultInstance());
        long to = Operation.revision(connection.call(KVGrpc.getRangeMethod(), QuotaWorkload.READ));
        readings.add(new QuotaChecker.Reading(from, listed, to));
    }

    private Message callWithRetries(Message request) {
        var headers = new Metadata();
        headers.put(
                RecordingClient.header(RequestId.HEADER),
                System.currentTimeMillis() + "-" + client.number() + "." + requestIds++);
        boolean applied = false;
        for (int attempt = 0; attempt < MAX_ATTEMPTS && !stopped.getAsBoolean(); attempt++) {
            try {
                var response = RecordingClient.send(client.connection(), request, headers);
                if (request instanceof RangeRequest || random.nextInt(RESPONSES_PER_LOSS) > 0) {
                    if (applied) repeated.incrementAndGet();
                    workload.onResponse(response);
                    return response;
                }
                applied = true;
            } catch (StatusRuntimeException e) {
                if (HistoryRecorder.isRejection(e.getStatus())) {
                    if (attempt == 0) throw e;
                    break; // an earlier attempt may have been applied
                }
            }
            client.failOver();
        }
        throw Status.UNKNOWN.asRuntimeException();
    }

    Stream<QuotaChecker.Reading> readings() {
        return readings.stream();
    }

    /** The number of writes that succeeded more than once. */
    long repeated() {
        return repeated.get();
    }
}
