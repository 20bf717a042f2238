package io.actd.simulation.client;

import io.actd.protocol.PutMetadata;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.testkit.check.ExpiringPuts;

/** Sends {@link ExpiringPuts}, one at a time, to random members. */
public final class ExpiringPutClient extends Client {
    private static final long PAUSE_NANOS = 1_500_000_000L;

    private long sent;

    /** Creates a client that sends nothing until it is started. */
    public ExpiringPutClient(Context context) {
        super(context, PAUSE_NANOS);
    }

    @Override
    void runRound() {
        var put = ExpiringPuts.put(clientId, sent++);
        var options = ExpiringPuts.optionsOf(put);
        var metadata =
                new PutMetadata(Long.toString(options.getTtlSeconds()), Boolean.toString(options.getSequential()));
        send(RpcRequest.of(put).with(metadata), call -> start());
    }
}
