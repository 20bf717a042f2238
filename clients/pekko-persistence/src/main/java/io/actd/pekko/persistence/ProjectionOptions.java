package io.actd.pekko.persistence;

import com.typesafe.config.Config;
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

    private ProjectionOptions(@Nullable RecoveryStrategy recovery, @Nullable StatusObserver<E> observer) {
        this.recovery = recovery;
        this.observer = observer;
    }

    /** The strategy of {@code pekko.projection.recovery-strategy}, and no observer. */
    public static <E> ProjectionOptions<E> defaults() {
        return new ProjectionOptions<>(null, null);
    }

    /** Sets what happens if the handler fails. */
    public ProjectionOptions<E> withRecoveryStrategy(RecoveryStrategy strategy) {
        return new ProjectionOptions<>(strategy, observer);
    }

    /**
     * Sets an observer. Its {@code offsetProgress} gets the last envelope of each commit. If it throws, the projection
     * restarts.
     */
    public ProjectionOptions<E> withStatusObserver(StatusObserver<E> statusObserver) {
        return new ProjectionOptions<>(recovery, statusObserver);
    }

    RecoveryStrategy recovery(Config config) {
        return recovery == null ? RecoveryStrategy.of(config) : recovery;
    }

    void observe(Consumer<StatusObserver<E>> call) {
        if (observer != null) call.accept(observer);
    }
}
