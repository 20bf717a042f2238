package io.actd.simulation.cluster;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The client port of one host. It can drop calls, and it breaks all open connections when the process exits. */
public final class ClientPort {
    private final Set<Runnable> connections = new LinkedHashSet<>();
    private boolean dropping;
    private long droppedCalls;

    ClientPort() {}

    /** Starts or stops dropping all calls except watches. */
    public void setDropping(boolean dropping) {
        this.dropping = dropping;
    }

    /** Returns whether a call gets through, and counts it if it does not. */
    public boolean acceptCall() {
        if (dropping) droppedCalls++;
        return !dropping;
    }

    /** Returns the number of calls dropped so far. */
    public long droppedCalls() {
        return droppedCalls;
    }

    /** Opens a connection; {@code onBroken} runs when the current process exits, for any reason. */
    public void connect(Runnable onBroken) {
        connections.add(onBroken);
    }

    /** Closes the connection that was opened with this callback, without running it. */
    public void disconnect(Runnable onBroken) {
        connections.remove(onBroken);
    }

    void breakConnections() {
        var open = List.copyOf(connections);
        connections.clear();
        open.forEach(Runnable::run);
    }
}
