package io.actd.multijvm.server;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;

/**
 * A cluster that the tests of one class use in turn, because starting processes costs more than most tests do. Register
 * it in a static field.
 *
 * <p>The cluster starts on first use. A test must leave all members running, or call {@link #discard}. After a test has
 * failed, the next one gets a new cluster.
 */
public final class SharedCluster implements TestWatcher, AfterAllCallback {
    private final Servers servers = new Servers();
    private final Function<Servers, Members<ServerProcess>> start;
    private @Nullable Members<ServerProcess> members;

    /** Uses the function to start the members whenever a new cluster is needed. */
    public SharedCluster(Function<Servers, Members<ServerProcess>> start) {
        this.start = start;
    }

    /** Returns the members, and starts them if there are none. */
    public Members<ServerProcess> members() {
        if (members == null) members = start.apply(servers);
        return members;
    }

    /** Kills the members and removes their directories. */
    public void discard() {
        members = null;
        servers.closeAll();
    }

    @Override
    public void testFailed(ExtensionContext context, @Nullable Throwable cause) {
        servers.keepLogs(context);
        discard();
    }

    @Override
    public void testAborted(ExtensionContext context, @Nullable Throwable cause) {
        discard();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        discard();
    }
}
