package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.pekko.projection.StatusObserver;
import org.jspecify.annotations.Nullable;

/**
 * The optional settings of an {@link ActdProjection}. Instances are immutable.
 *
 * @param <E> the type of the envelopes
 */
public final class ProjectionOptions<E> {
    private final @Nullable RecoveryStrategy recovery;
    private final @Nullable StatusObserver<E> observer;
    private final @Nullable GroupSettings group;

    private ProjectionOptions(
            @Nullable RecoveryStrategy recovery, @Nullable StatusObserver<E> observer, @Nullable GroupSettings group) {
        this.recovery = recovery;
        this.observer = observer;
        this.group = group;
    }

    /** The settings under {@code pekko.projection}, and no observer. */
    public static <E> ProjectionOptions<E> defaults() {
        return new ProjectionOptions<>(null, null, null);
    }

    /** Sets what happens if the handler fails. */
    public ProjectionOptions<E> withRecoveryStrategy(RecoveryStrategy strategy) {
        return new ProjectionOptions<>(strategy, observer, group);
    }

    /**
     * Sets an observer. Its {@code offsetProgress} gets the last envelope of each commit. If it throws, the projection
     * restarts.
     */
    public ProjectionOptions<E> withStatusObserver(StatusObserver<E> statusObserver) {
        return new ProjectionOptions<>(recovery, statusObserver, group);
    }

    /**
     * Overrides {@code pekko.projection.grouped}. It has no effect unless the handler takes groups.
     *
     * @param afterEnvelopes the maximum size of a group
     * @param afterDuration how long a smaller group waits at most for further envelopes
     * @throws IllegalArgumentException if a value is not positive
     */
    public ProjectionOptions<E> withGroup(int afterEnvelopes, Duration afterDuration) {
        return new ProjectionOptions<>(recovery, observer, new GroupSettings(afterEnvelopes, afterDuration));
    }

    GroupSettings group(Config config) {
        return group == null ? GroupSettings.of(config) : group;
    }

    RecoveryStrategy recovery(Config config) {
        return recovery == null ? RecoveryStrategy.of(config) : recovery;
    }

    void observe(Consumer<StatusObserver<E>> call) {
        if (observer != null) call.accept(observer);
    }
}
