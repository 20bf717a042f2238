package io.actd.junit5;

import static java.util.Objects.requireNonNull;

import io.actd.client.Store;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/** The JUnit extension of {@link ActdTest}. */
final class ActdExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(ActdExtension.class);
    private static final String STATE_BEFORE_TEST = "administrative state";

    /** A nested class without the annotation shares the cluster of its enclosing class. */
    private static boolean isNested(ExtensionContext context) {
        return !AnnotationSupport.isAnnotated(context.getRequiredTestClass(), ActdTest.class);
    }

    private static ClusterFactory clusters(ExtensionContext context) {
        var early = EarlyStart.clusters();
        return early != null ? early : context.getRoot().getStore(NAMESPACE).getOrComputeIfAbsent(ClusterFactory.class);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        start(context);
        if (isNested(context)) countNodes(context);
    }

    /** Starts the cluster of a class, unless it is already running. */
    private static void start(ExtensionContext context) {
        if (!ServerLauncher.IS_JVM_SUPPORTED) {
            throw new ExtensionConfigurationException(
                    "@ActdTest runs members with the JDK of the tests, and they require Java 25 or newer, but this is Java "
                            + Runtime.version().feature()
                            + ". Run the tests on a newer JDK (Maven: -Djvm=JDK/bin/java);"
                            + " they can still be compiled for Java 17.");
        }
        if (isNested(context) || context.getStore(NAMESPACE).get(context.getRequiredTestClass()) != null) return;
        context.getStore(NAMESPACE).put(context.getRequiredTestClass(), "started");
        var wanted = AnnotationSupport.findAnnotation(context.getRequiredTestClass(), ActdTest.class)
                .orElseThrow();
        var cluster = clusters(context).start(wanted);
        context.getStore(NAMESPACE).put(ActdCluster.class, cluster);
    }

    private static ActdCluster cluster(ExtensionContext context) {
        return requireNonNull(context.getStore(NAMESPACE).get(ActdCluster.class, ActdCluster.class));
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        context.getStore(NAMESPACE).put(STATE_BEFORE_TEST, cluster(context).administrativeState());
        countNodes(context);
    }

    /** Remembers how many nodes belong to the enclosing classes. */
    private static void countNodes(ExtensionContext context) {
        context.getStore(NAMESPACE)
                .put(context.getUniqueId(), cluster(context).conductor().nodes().size());
    }

    /** Adds the logs to the failure of a test or a class, and then kills the nodes that it has started. */
    private static void finish(ExtensionContext context, ActdCluster cluster) {
        var test = context.getRequiredTestClass().getSimpleName()
                + context.getTestMethod().map(method -> "." + method.getName()).orElse("");
        context.getExecutionException()
                .filter(failure -> !(failure instanceof TestAbortedException))
                .ifPresent(failure -> FailureLogs.addTo(failure, cluster, test));
        var nodesBefore = context.getStore(NAMESPACE).get(context.getUniqueId(), Integer.class);
        if (nodesBefore != null) cluster.conductor().retainNodes(nodesBefore);
    }

    /** Reverting an administrative change can need a password or a quorum that the test has taken away. */
    @Override
    public void afterEach(ExtensionContext context) {
        var cluster = cluster(context);
        finish(context, cluster);
        var before = context.getStore(NAMESPACE).get(STATE_BEFORE_TEST); // null if an earlier extension has failed
        boolean changed = before != null && !before.equals(cluster.administrativeState());
        if (changed || cluster.members().stream().anyMatch(ActdMember::wasWiped)) cluster.replace();
        cluster.conductor().heal();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        var store = context.getStore(NAMESPACE);
        var cluster = isNested(context)
                ? store.get(ActdCluster.class, ActdCluster.class)
                : store.remove(ActdCluster.class, ActdCluster.class);
        if (cluster == null) return;
        finish(context, cluster);
        if (isNested(context)) return;
        cluster.closeSharedClient();
        clusters(context).stop(cluster);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        var type = parameter.getParameter().getType();
        return type == ActdCluster.class || type == Store.class || type == TestConductor.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        start(context); // with one instance for all tests, the constructor runs before beforeAll
        var cluster = cluster(context);
        var type = parameter.getParameter().getType();
        if (type == TestConductor.class) return cluster.conductor();
        return type == Store.class ? cluster.sharedClient() : cluster;
    }
}
