package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.HandlerRecoveryStrategy;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.StatusObserver;
import org.jspecify.annotations.Nullable;

/**
 * The optional settings of an {@link ActdProjection}. Instances are immutable.
 *
 * @param <E> the type of the envelopes
 */
public final class ProjectionOptions<E> {
    private final @Nullable RecoveryStrategy recovery;
    private final StatusObserver<E> observer;
    private final @Nullable GroupSettings group;
    private final @Nullable Instant startTime;
    private final @Nullable RestartBackoff backoff;

    private ProjectionOptions(
            @Nullable RecoveryStrategy recovery,
            StatusObserver<E> observer,
            @Nullable GroupSettings group,
            @Nullable Instant startTime,
            @Nullable RestartBackoff backoff) {
        this.recovery = recovery;
        this.observer = observer;
        this.group = group;
        this.startTime = startTime;
        this.backoff = backoff;
    }

    /** The settings under {@code pekko.projection}, and no observer. */
    public static <E> ProjectionOptions<E> defaults() {
        return new ProjectionOptions<>(null, new NoObserver<>(), null, null, null);
    }

    /** Sets what happens if the handler fails. */
    public ProjectionOptions<E> withRecoveryStrategy(RecoveryStrategy strategy) {
        return new ProjectionOptions<>(strategy, observer, group, startTime, backoff);
    }

    /**
     * Sets an observer. Its {@code offsetProgress} gets the last envelope of each commit. If it throws, the projection
     * restarts.
     */
    public ProjectionOptions<E> withStatusObserver(StatusObserver<E> statusObserver) {
        return new ProjectionOptions<>(recovery, statusObserver, group, startTime, backoff);
    }

    /**
     * Overrides {@code pekko.projection.grouped}. It has no effect unless the handler takes groups.
     *
     * @param afterEnvelopes the maximum size of a group
     * @param afterDuration how long a smaller group waits at most for further envelopes
     * @throws IllegalArgumentException if a value is not positive
     */
    public ProjectionOptions<E> withGroup(int afterEnvelopes, Duration afterDuration) {
        return new ProjectionOptions<>(
                recovery, observer, new GroupSettings(afterEnvelopes, afterDuration), startTime, backoff);
    }

    /**
     * Lets a worker that has no stored offset skip the envelopes before a time. Its source gets a
     * {@code TimestampOffset}, as described for {@link ActdReadJournal}. This also applies after a reset.
     */
    public ProjectionOptions<E> withStartTime(Instant time) {
        return new ProjectionOptions<>(recovery, observer, group, time, backoff);
    }

    ProjectionOptions<E> withBackoff(RestartBackoff restartBackoff) {
        return new ProjectionOptions<>(recovery, observer, group, startTime, restartBackoff);
    }

    Optional<Offset> initialOffset() {
        return Optional.ofNullable(startTime).map(Offset::timestamp);
    }

    RestartBackoff backoff(Config config) {
        return backoff == null ? RestartBackoff.of(config) : backoff;
    }

    GroupSettings group(Config config) {
        return group == null ? GroupSettings.of(config) : group;
    }

    RecoveryStrategy recovery(Config config) {
        return recovery == null ? RecoveryStrategy.of(config) : recovery;
    }

    StatusObserver<E> observer() {
        return observer;
    }

    private static final class NoObserver<E> extends StatusObserver<E> {
        @Override
        public void started(ProjectionId id) {}

        @Override
        public void failed(ProjectionId id, Throwable cause) {}

        @Override
        public void stopped(ProjectionId id) {}

        @Override
        public void beforeProcess(ProjectionId id, E envelope) {}

        @Override
        public void afterProcess(ProjectionId id, E envelope) {}

        @Override
        public void offsetProgress(ProjectionId id, E envelope) {}

        @Override
        public void error(ProjectionId id, E envelope, Throwable cause, HandlerRecoveryStrategy strategy) {}
    }
}
