package io.actd.multijvm.cluster;

import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives the tests of a class their {@link FaultCluster} as a parameter, and {@linkplain FaultCluster#verify verifies}
 * it after each test. Register it in a static field.
 */
public final class ClusterExtension
        implements BeforeEachCallback,
                ParameterResolver,
                AfterTestExecutionCallback,
                AfterEachCallback,
                AfterAllCallback {
    private static final boolean KEEP_LOGS = Boolean.getBoolean("faults.logs");

    private final boolean shared;
    private final Consumer<FaultCluster> setUp;
    private @Nullable FaultCluster cluster;

    private ClusterExtension(boolean shared, Consumer<FaultCluster> setUp) {
        this.shared = shared;
        this.setUp = setUp;
    }

    /**
     * All tests use one cluster in turn, so none may depend on what another has left. The test after a failed one gets
     * a new cluster. If one test starts a {@link Load}, the others must not write without one, because each check
     * covers all revisions.
     *
     * @param start configures and starts a new cluster
     */
    public static ClusterExtension shared(Consumer<FaultCluster> start) {
        return new ClusterExtension(true, start);
    }

    /** Each test gets a cluster without processes, which it configures and starts itself. */
    public static ClusterExtension perTest() {
        return new ClusterExtension(false, unstarted -> {});
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        if (cluster != null) return;
        cluster = new FaultCluster();
        setUp.accept(cluster);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == FaultCluster.class;
    }

    @Override
    public FaultCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return Objects.requireNonNull(cluster);
    }

    @Override
    public void afterTestExecution(ExtensionContext context) {
        if (context.getExecutionException().isPresent()) return;
        Objects.requireNonNull(cluster).verify(context.getDisplayName());
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        if (cluster == null) return;
        boolean failed = context.getExecutionException().isPresent();
        try {
            cluster.endTest(!failed);
            if (failed || KEEP_LOGS) cluster.keepLogs(context);
        } finally {
            if (failed || !shared) close();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        close();
    }

    private void close() throws IOException {
        var closing = cluster;
        cluster = null;
        if (closing != null) closing.close();
    }
}
