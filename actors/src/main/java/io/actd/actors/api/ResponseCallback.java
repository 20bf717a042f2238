package io.actd.actors.api;

import io.actd.persistence.state.DeferredResponse;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;

/** Takes the answer to a request. Called once, on any thread; must neither block nor throw. */
@FunctionalInterface
public interface ResponseCallback {
    void complete(Outcome outcome);

    /**
     * Called instead of {@link #complete} if the response to a command has key-values, which are still in the store. It runs on the
     * applier's thread directly after the command. This default reads a small response there, and drops a large one.
     *
     * @return what completes the request; the applier runs it once the events of the command are published
     */
    default Runnable prepare(DeferredResponse response) {
        var outcome =
                response.isSmall() ? Outcome.success(response.readAll()) : Outcome.failure(EtcdError.RESPONSE_DROPPED);
        return () -> complete(outcome);
    }

    /** Returns a reply that runs {@code action} before it passes the result on to this one. */
    default ResponseCallback precededBy(Runnable action) {
        return new ResponseCallback() {
            @Override
            public void complete(Outcome outcome) {
                action.run();
                ResponseCallback.this.complete(outcome);
            }

            @Override
            public Runnable prepare(DeferredResponse response) {
                action.run();
                return ResponseCallback.this.prepare(response);
            }
        };
    }
}
