package io.actd.door;

import io.actd.protocol.Outcome;
import io.actd.state.DeferredResponse;

/** Takes the answer to a request. Called once, on any thread; must neither block nor throw. */
@FunctionalInterface
public interface Reply {
    void done(Outcome outcome);

    /**
     * Called instead of {@link #done} if the response to a command has key-values, which are still in the store. It runs on the
     * applier's thread directly after the command. This default reads the response there, so it suits only commands that return a
     * few keys.
     *
     * @return what completes the request; the applier runs it once the events of the command are published
     */
    default Runnable prepare(DeferredResponse response) {
        var outcome = Outcome.ok(response.readAll());
        return () -> done(outcome);
    }
}
