package io.actd.simulation.client;

/** Retries a put until it succeeds, each time with a new value. */
public final class Prober extends Client {
    private static final long PAUSE_NANOS = 200_000_000L;

    private int attempts;
    private boolean succeeded;

    /** Creates a client that sends nothing until it is started. */
    public Prober(Context context) {
        super(context, PAUSE_NANOS);
    }

    @Override
    void runRound() {
        send(put("last", "probe " + clientId + "." + attempts++).build(), call -> {
            succeeded = call.succeeded();
            if (!succeeded) start();
        });
    }

    /** Returns whether an attempt has succeeded. */
    public boolean succeeded() {
        return succeeded;
    }
}
