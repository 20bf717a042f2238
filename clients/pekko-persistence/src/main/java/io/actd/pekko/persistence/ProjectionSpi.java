package io.actd.pekko.persistence;

import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Objects;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorPaths;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.projection.Projection;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.RunningProjection;
import org.apache.pekko.projection.RunningProjectionManagement;
import org.apache.pekko.projection.StatusObserver;
import org.apache.pekko.projection.internal.ActorHandlerInit;
import org.apache.pekko.projection.internal.ManagementState;
import org.apache.pekko.stream.javadsl.Source;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;
import scala.jdk.javaapi.FutureConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Presents a {@link ProjectionWorker} as Pekko's {@link Projection}.
 *
 * <p>No other class may use what Pekko Projection marks as internal. {@code ProjectionBehavior},
 * {@code ProjectionManagement} and {@code ProjectionTestKit} reach a projection only through three internal methods and
 * the types that those return, which every offset store implements. None of Pekko's own projections accepts another
 * store.
 */
final class ProjectionSpi<E> implements Projection<E> {
    private static final String LIBRARY = "pekko-projection-core";
    private static final Logger LOG = LoggerFactory.getLogger(ActdProjection.class);

    private final ProjectionDefinition<E> definition;
    private final Runnable onOutOfRestarts;

    ProjectionSpi(ProjectionDefinition<E> definition, Runnable onOutOfRestarts) {
        this.definition = definition;
        this.onOutOfRestarts = onOutOfRestarts;
    }

    /** Throws an {@link IllegalStateException} unless this class fits the version of Pekko Projection. */
    static void checkVersion() {
        var jar = Projection.class.getPackage();
        // A jar with all dependencies has the manifest of the application, so there only the methods tell.
        var version = LIBRARY.equals(jar.getImplementationTitle()) ? jar.getImplementationVersion() : null;
        checkVersion(Objects.requireNonNullElse(version, ""), ProjectionSpi.class, Managed.class);
    }

    /** @param version empty if it is unknown */
    static void checkVersion(String version, Class<?>... implementations) {
        var required = "ActdProjection requires " + LIBRARY + " 1.x, but the class path has ";
        if (!version.isEmpty() && !version.startsWith("1.")) throw new IllegalStateException(required + version);
        for (var implementation : implementations) {
            for (var method : implementation.getMethods()) {
                if (Modifier.isAbstract(method.getModifiers())) {
                    throw new IllegalStateException(required + "a version with the unknown method " + method);
                }
            }
        }
    }

    @Override
    public ProjectionId projectionId() {
        return definition.id();
    }

    @Override
    public StatusObserver<E> statusObserver() {
        return definition.options().observer();
    }

    @Override
    public Projection<E> withStatusObserver(StatusObserver<E> observer) {
        return with(definition.options().withStatusObserver(observer));
    }

    @Override
    public Projection<E> withRestartBackoff(Duration min, Duration max, double randomFactor, int maxRestarts) {
        return with(definition.options().withBackoff(new RestartBackoff(min, max, randomFactor, maxRestarts)));
    }

    @Override
    public Projection<E> withRestartBackoff(Duration min, Duration max, double randomFactor) {
        return withRestartBackoff(min, max, randomFactor, RestartBackoff.UNLIMITED);
    }

    @Override
    public Projection<E> withRestartBackoff(
            FiniteDuration min, FiniteDuration max, double randomFactor, int maxRestarts) {
        return withRestartBackoff(
                DurationConverters.toJava(min), DurationConverters.toJava(max), randomFactor, maxRestarts);
    }

    @Override
    public Projection<E> withRestartBackoff(FiniteDuration min, FiniteDuration max, double randomFactor) {
        return withRestartBackoff(min, max, randomFactor, RestartBackoff.UNLIMITED);
    }

    private Projection<E> with(ProjectionOptions<E> options) {
        return new ProjectionSpi<>(definition.withOptions(options), onOutOfRestarts);
    }

    /** The stream for {@code ProjectionTestKit}. It does not restart, and publishes no status. */
    @Override
    public org.apache.pekko.stream.scaladsl.Source<Done, Future<Done>> mappedSource(ActorSystem<?> system) {
        return new ProjectionStream<>(system, definition, definition.statusReporter(system))
                .source(Source.empty())
                .<Future<Done>>mapMaterializedValue(FutureConverters::asScala)
                .asScala();
    }

    /** {@link ProjectionHandler} spawns the actor of a handler, for which the public API suffices. */
    @Override
    public <T> Option<ActorHandlerInit<T>> actorHandlerInit() {
        return Option.empty();
    }

    @Override
    public RunningProjection run(ActorSystem<?> system) {
        var worker = new ProjectionWorker<>(system, definition, onOutOfRestarts);
        worker.start();
        // ProjectionManagement names an actor like this, and an invalid name would stop the projection.
        if (ActorPaths.isValidPathElement("projection-" + projectionId().name())) {
            return new Managed(worker, new ProjectionControl(system, definition));
        }
        LOG.warn(
                "ProjectionManagement cannot reach {}, whose name is not valid for an actor",
                projectionId().name());
        return () -> FutureConverters.asScala(worker.stop());
    }

    /** Pekko stops the worker before it changes the offset or the pause, and then starts another one. */
    private record Managed(ProjectionWorker<?> worker, ProjectionControl control)
            implements RunningProjection, RunningProjectionManagement<Object> {
        @Override
        public Future<Done> stop() {
            return FutureConverters.asScala(worker.stop());
        }

        @Override
        public Future<Option<Object>> getOffset() {
            return FutureConverters.asScala(
                    control.offset().thenApply(offset -> Option.<Object>apply(offset.orElse(null))));
        }

        @Override
        public Future<Done> setOffset(Option<Object> offset) {
            return FutureConverters.asScala(
                    control.setOffset(OptionConverters.toJava(offset).orElse(Offset.noOffset())));
        }

        @Override
        public Future<Option<ManagementState>> getManagementState() {
            return FutureConverters.asScala(
                    control.isPaused().thenApply(paused -> Option.apply(new ManagementState(paused))));
        }

        @Override
        public Future<Done> setPaused(boolean paused) {
            return FutureConverters.asScala(control.setPaused(paused));
        }
    }
}
