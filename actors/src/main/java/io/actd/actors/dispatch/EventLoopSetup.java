package io.actd.actors.dispatch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.jspecify.annotations.Nullable;

/**
 * Assigns event loops to those dispatchers of one actor system that have an {@link EventLoopConfigurator}. In a system
 * that was created without this setup, they always use their own threads. Thread-safe.
 */
public final class EventLoopSetup extends Setup {
    private final Map<String, Supplier<@Nullable EventLoop>> loops = new ConcurrentHashMap<>();

    /** Returns the setup of the system with these settings, or one without effect if it has none. */
    public static EventLoopSetup of(ActorSystem.Settings settings) {
        return settings.setup().get(EventLoopSetup.class).orElseGet(EventLoopSetup::new);
    }

    /**
     * Assigns a loop to the dispatcher with this ID.
     *
     * @param loop is asked for each task, on any thread; returns null for the dispatcher's own threads
     */
    public void assign(String dispatcher, Supplier<@Nullable EventLoop> loop) {
        loops.put(dispatcher, loop);
    }

    @Nullable
    EventLoop loopOf(String dispatcher) {
        var loop = loops.get(dispatcher);
        return loop == null ? null : loop.get();
    }
}
