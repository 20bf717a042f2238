package io.actd.junit5;

import io.actd.client.Store;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** The JUnit extension of {@link ActdTest}. */
final class ActdExtension implements BeforeAllCallback, AfterAllCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(ActdExtension.class);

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
    }

    /** Starts the cluster of a class, unless it is already running. */
    private static void start(ExtensionContext context) {
        if (isNested(context) || context.getStore(NAMESPACE).get(context.getRequiredTestClass()) != null) return;
        context.getStore(NAMESPACE).put(context.getRequiredTestClass(), "started");
        var wanted = AnnotationSupport.findAnnotation(context.getRequiredTestClass(), ActdTest.class)
                .orElseThrow();
        var cluster = clusters(context).start(wanted.members());
        context.getStore(NAMESPACE).put(ActdCluster.class, cluster);
        context.getStore(NAMESPACE).put(Store.class, cluster.connect());
    }

    @Override
    public void afterAll(ExtensionContext context) {
        if (isNested(context)) return;
        var store = context.getStore(NAMESPACE).remove(Store.class, Store.class);
        if (store != null) store.close();
        var cluster = context.getStore(NAMESPACE).remove(ActdCluster.class, ActdCluster.class);
        if (cluster != null) clusters(context).stop(cluster);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        var type = parameter.getParameter().getType();
        return type == ActdCluster.class || type == Store.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        start(context); // with one instance for all tests, the constructor runs before beforeAll
        return context.getStore(NAMESPACE).get(parameter.getParameter().getType());
    }
}
