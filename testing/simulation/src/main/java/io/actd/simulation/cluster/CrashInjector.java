package io.actd.simulation.cluster;

import io.actd.simulation.cluster.Host.ExitCause;
import java.util.HashMap;
import java.util.Map;

/** Crashes the process of one host at a failpoint or at a disk operation. An armed crash survives restarts. */
public final class CrashInjector {
    /** Unwinds the stack of a process that was killed while its code was running. */
    public static final class CrashException extends RuntimeException {
        CrashException(String location) {
            super("the process crashed at " + location);
        }
    }

    private record Crash(ExitCause cause, Runnable onCrash) {}

    private final Host host;
    private final Map<String, Crash> byFailpoint = new HashMap<>();

    CrashInjector(Host host) {
        this.host = host;
    }

    /** Crashes the next process that reaches this failpoint, and runs {@code onCrash} just before. */
    public void atFailpoint(String failpoint, ExitCause cause, Runnable onCrash) {
        byFailpoint.put(failpoint, new Crash(cause, onCrash));
        var instance = host.instance();
        if (instance != null) arm(instance, failpoint);
    }

    /**
     * Crashes the process at the disk operation with this number, counted from the empty disk, and runs {@code onCrash}
     * just before. If the disk has already had more operations, this applies to the next empty disk.
     */
    public void atDiskOperation(int number, ExitCause cause, Runnable onCrash) {
        host.disk().atOperation(number, () -> {
            disarmDisk();
            throw crash("operation " + number + " of an empty disk", new Crash(cause, onCrash));
        });
    }

    /** Cancels all crashes that have not happened yet. */
    public void disarm() {
        byFailpoint.clear();
        disarmDisk();
    }

    private void disarmDisk() {
        host.disk().atOperation(-1, () -> {});
    }

    /** Arms the pending failpoints in a process that is about to start. */
    void arm(MemberInstance instance) {
        byFailpoint.keySet().forEach(failpoint -> arm(instance, failpoint));
    }

    private void arm(MemberInstance instance, String failpoint) {
        instance.failpoints().arm(failpoint, reached -> {
            if (!instance.process().isAlive()) throw new CrashException(reached);
            var crash = byFailpoint.remove(reached);
            if (crash != null) throw crash(reached, crash);
        });
    }

    private CrashException crash(String location, Crash crash) {
        host.trace("crashes at " + location);
        crash.onCrash().run();
        host.stop(crash.cause());
        if (location.equals("copy-after-batch")) {
            host.disk()
                    .maybeDamageNewestStore(
                            host.config().dataDir().resolve("member").resolve("snap"));
        }
        return new CrashException(location);
    }
}
