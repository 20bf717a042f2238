package io.actd.actors.api;

import io.actd.protocol.Outcome;
import io.actd.protocol.Refusal;
import io.actd.persistence.state.DeferredResponse;

/** Takes the answer to a request. Called once, on any thread; must neither block nor throw. */
@FunctionalInterface
public interface Reply {
    void done(Outcome outcome);

    /**
     * Called instead of {@link #done} if the response to a command has key-values, which are still in the store. It runs on the
     * applier's thread directly after the command. This default reads a small response there, and drops a large one.
     *
     * @return what completes the request; the applier runs it once the events of the command are published
     */
    default Runnable prepare(DeferredResponse response) {
        var outcome = response.isSmall() ? Outcome.ok(response.readAll()) : Outcome.refused(Refusal.RESPONSE_DROPPED);
        return () -> done(outcome);
    }

    /** Returns a reply that runs {@code action} before it passes the result on to this one. */
    default Reply after(Runnable action) {
        return new Reply() {
            @Override
            public void done(Outcome outcome) {
                action.run();
                Reply.this.done(outcome);
            }

            @Override
            public Runnable prepare(DeferredResponse response) {
                action.run();
                return Reply.this.prepare(response);
            }
        };
    }
}
