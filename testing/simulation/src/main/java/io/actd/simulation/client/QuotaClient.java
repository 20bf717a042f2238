package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Sets a quota, and then puts and deletes more keys than it allows. Only this client creates these keys, so every member
 * must always count at most the limit under the prefix.
 */
public final class QuotaClient {
    private static final ByteString PREFIX = ByteString.copyFromUtf8("quota/");
    private static final int MAX_KEYS = 2;
    private static final long TIMEOUT_NANOS = 3_000_000_000L;
    private static final long PAUSE_NANOS = 300_000_000L;

    private final int clientId;
    private final List<Host> hosts;
    private final Recorder recorder;
    private final RunQueue queue;
    private final SplittableRandom random;
    private final Consumer<String> onViolation;
    private final SimulatedRpc rpc;
    private boolean limited;
    private boolean inFlight;
    private boolean stopped;
    private int values;

    /** Creates a stopped client that reports an exceeded quota to {@code onViolation}. */
    public QuotaClient(
            int clientId,
            List<Host> hosts,
            Recorder recorder,
            RunQueue queue,
            SplittableRandom random,
            Consumer<String> onViolation) {
        this.clientId = clientId;
        this.hosts = hosts;
        this.recorder = recorder;
        this.queue = queue;
        this.random = random;
        this.onViolation = onViolation;
        this.rpc = SimulatedRpc.of("quota", queue, random.split());
    }

    /** Schedules the next request. */
    public void start() {
        rpc.process().after(random.nextLong(PAUSE_NANOS), "quota", this::sendNext);
    }

    /** Sends no more requests. */
    public void stop() {
        stopped = true;
    }

    /** Returns whether no call is in flight. */
    public boolean isIdle() {
        return !inFlight;
    }

    private void sendNext() {
        if (stopped) return;
        inFlight = true;
        var host = hosts.get(random.nextInt(hosts.size()));
        var request = limited ? write() : quota();
        long startNanos = queue.now();
        rpc.call(host, request, TIMEOUT_NANOS, result -> {
            inFlight = false;
            if (limited) recorder.recordCall(clientId, host.name(), request, startNanos, result);
            else limited = result instanceof CallResult.Success;
            checkKeys(host);
            start();
        });
    }

    private static Message quota() {
        var request = QuotaSetRequest.newBuilder();
        request.getQuotaBuilder().setPrefix(PREFIX).setMaxKeys(MAX_KEYS);
        return request.build();
    }

    private Message write() {
        var key = PREFIX.concat(ByteString.copyFromUtf8(Integer.toString(random.nextInt(2 * MAX_KEYS))));
        if (random.nextInt(4) == 0)
            return DeleteRangeRequest.newBuilder().setKey(key).build();
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("quota " + values++))
                .build();
    }

    private void checkKeys(Host host) {
        var api = host.api();
        if (api == null) return;
        long keys = api.state().store().count(KeyRange.ofPrefix(PREFIX));
        if (keys > MAX_KEYS)
            onViolation.accept("QUOTA " + host.name() + " has " + keys + " keys, the limit is " + MAX_KEYS);
    }
}
