package io.actd.simulation.client;

import io.actd.simulation.check.CommandChecker;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.cluster.RpcRequest;

/** Gives up its Puts after a short time, and tells the {@link CommandChecker} when their member has learned of that. */
public final class ImpatientClient extends Client {
    private static final long PAUSE_NANOS = 600_000_000L;
    private static final long PATIENCE_NANOS = 500_000_000L;

    private final CommandChecker checker;
    private int values;

    /** Creates a client that sends nothing until it is started. */
    public ImpatientClient(Context context, CommandChecker checker) {
        super(context, PAUSE_NANOS);
        this.checker = checker;
    }

    @Override
    void runRound() {
        var put = put("impatient", "c" + clientId + "." + values++).build();
        var host = context.randomHost(random);
        var sent = call(host, RpcRequest.of(put), call -> {
            record(put, call);
            start();
        });
        sent.onCancelled(() -> {
            context.recorder().count(CoverageEvent.WRITE_ABANDONED);
            checker.onAbandoned(put, host);
        });
        after(random.nextLong(PATIENCE_NANOS), sent::cancel);
    }
}
