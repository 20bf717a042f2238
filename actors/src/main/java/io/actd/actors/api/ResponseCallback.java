package io.actd.actors.api;

import io.actd.persistence.state.DeferredResponse;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;

/** Takes the answer to a request. Called once, on any thread; must neither block nor throw. */
@FunctionalInterface
public interface ResponseCallback {
    void done(Outcome outcome);

    /**
     * Called instead of {@link #done} if the response to a command has key-values, which are still in the store. It runs on the
     * applier's thread directly after the command. This default reads a small response there, and drops a large one.
     *
     * @return what completes the request; the applier runs it once the events of the command are published
     */
    default Runnable prepare(DeferredResponse response) {
        var outcome = response.isSmall() ? Outcome.ok(response.readAll()) : Outcome.refused(EtcdError.RESPONSE_DROPPED);
        return () -> done(outcome);
    }

    /** Returns a reply that runs {@code action} before it passes the result on to this one. */
    default ResponseCallback after(Runnable action) {
        return new ResponseCallback() {
            @Override
            public void done(Outcome outcome) {
                action.run();
                ResponseCallback.this.done(outcome);
            }

            @Override
            public Runnable prepare(DeferredResponse response) {
                action.run();
                return ResponseCallback.this.prepare(response);
            }
        };
    }
}
