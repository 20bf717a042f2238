package io.actd.junit5;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Starts the members of the first {@link ActdTest} class as soon as JUnit has discovered the tests. The JVM then loads
 * the server's classes while other tests run, and keeps them until the launcher session closes. JUnit finds this class
 * through the service loader.
 */
public final class EarlyStart implements LauncherSessionListener {
    /** The factory for the tests that this thread and its children run. */
    private static final ThreadLocal<@Nullable ClusterFactory> RUNNING = new InheritableThreadLocal<>();

    /** Null until the session has a class that needs members. */
    private @Nullable ClusterFactory clusters;

    /** Called by JUnit, for each session. */
    public EarlyStart() {}

    /** Null if the tool that runs the tests has switched JUnit's listeners off. */
    static @Nullable ClusterFactory clusters() {
        return RUNNING.get();
    }

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        if (!ServerLauncher.IS_JVM_SUPPORTED) return;
        session.getLauncher().registerTestExecutionListeners(new TestExecutionListener() {
            private @Nullable ClusterFactory outer;

            @Override
            public void testPlanExecutionStarted(TestPlan plan) {
                outer = RUNNING.get();
                if (clusters == null) first(plan).ifPresent(EarlyStart.this::begin);
                RUNNING.set(clusters);
            }

            @Override
            public void testPlanExecutionFinished(TestPlan plan) {
                RUNNING.set(outer);
            }
        });
    }

    private static Optional<ActdTest> first(TestPlan plan) {
        return plan.getRoots().stream()
                .flatMap(engine -> plan.getChildren(engine).stream())
                .flatMap(test -> test.getSource().stream())
                .filter(ClassSource.class::isInstance)
                .flatMap(source ->
                        AnnotationSupport.findAnnotation(((ClassSource) source).getJavaClass(), ActdTest.class)
                                .stream())
                .findFirst();
    }

    private void begin(ActdTest first) {
        try {
            clusters = new ClusterFactory();
            clusters.startEarly(first);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void launcherSessionClosed(LauncherSession session) {
        if (clusters != null) clusters.close();
        clusters = null;
    }
}
