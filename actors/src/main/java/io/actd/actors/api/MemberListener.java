package io.actd.actors.api;

import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Observes the events of a member.
 *
 * <p>An event is delivered on the thread that caused it, for example that of the Raft node or of the applier, and that
 * thread waits for the listener. A listener must therefore be thread-safe and must not block.
 */
@FunctionalInterface
public interface MemberListener {
    /** Handles an event on the thread that caused it. */
    void onEvent(MemberEvent event);

    /**
     * Returns a listener that passes each event to these listeners, in order. It logs their exceptions and does not
     * throw them, because an exception in the applier would stop every member, and would do so again after each
     * restart.
     */
    static MemberListener all(List<MemberListener> listeners) {
        return event -> {
            for (var listener : listeners) {
                try {
                    listener.onEvent(event);
                } catch (RuntimeException e) {
                    LoggerFactory.getLogger(MemberListener.class).warn("failed to record an event of the member", e);
                }
            }
        };
    }
}
