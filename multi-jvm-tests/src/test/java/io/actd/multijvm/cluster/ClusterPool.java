package io.actd.multijvm.cluster;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Keeps the processes of the last fault test for the next one. They are killed at the end of the test run. */
final class ClusterPool implements AutoCloseable {
    private static @Nullable ClusterProcesses held; // guarded by the class

    private ClusterPool() {}

    static synchronized @Nullable ClusterProcesses take() {
        ClusterProcesses taken = held;
        held = null;
        return taken;
    }

    static synchronized void keep(ClusterProcesses processes, ExtensionContext context) {
        held = processes;
        context.getRoot()
                .getStore(ExtensionContext.Namespace.create(ClusterPool.class))
                .getOrComputeIfAbsent(ClusterPool.class);
    }

    @Override
    public void close() {
        ClusterProcesses last = take();
        if (last != null) {
            last.close();
        }
    }
}
