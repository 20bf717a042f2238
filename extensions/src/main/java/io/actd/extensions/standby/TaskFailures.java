package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides which failures of the tasks are a problem that the operator should see. Not thread-safe. */
final class TaskFailures {
    private static final Logger log = LoggerFactory.getLogger(TaskFailures.class);

    /** @param isProblem false for the first failure in a row, which is usual when a member stops */
    private record Failure(String reason, boolean isProblem) {}

    private final Map<String, Failure> byTask = new TreeMap<>();

    /** @param cause null if the task works or has ended */
    void record(String task, @Nullable Throwable cause) {
        if (cause == null) {
            byTask.remove(task);
            return;
        }
        var last = byTask.get(task);
        // The reason stays while the task fails in the same way at each member of the source in turn.
        if (last != null && last.isProblem() && cause instanceof SourceException call && call.isTransient()) return;
        var reason = StandbyException.reason(cause);
        if (last == null) log.info("the standby's task \"{}\" has failed: {}", task, reason);
        byTask.put(task, new Failure(reason, last != null || cause instanceof StandbyException.TooLarge));
    }

    Optional<String> problem() {
        return byTask.values().stream()
                .filter(Failure::isProblem)
                .map(Failure::reason)
                .findFirst();
    }
}
