package io.actd.extensions.doctor;

import io.actd.extensions.api.OpenedMember;
import io.actd.protocol.extension.DiagnoseResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refreshes the doctor's gauges at regular intervals. A scrape must not do that, because it needs no login, and must
 * wait neither for files nor for peers.
 */
final class Checkups {
    private static final Logger log = LoggerFactory.getLogger(Checkups.class);
    private static final Duration FIRST_DELAY = Duration.ofSeconds(2);
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private Checkups() {}

    /** Reads the member's certificates until it shuts down. */
    static void start(OpenedMember member, CertificateGauges gauges) {
        repeat(
                member,
                "certificates",
                () -> gauges.set(member.nodeStatus().get().certificates()));
    }

    /** Diagnoses the cluster until the member shuts down. */
    static void start(OpenedMember member, Diagnose diagnose, FindingGauges gauges) {
        repeat(member, "findings", () -> member.processor()
                .call(diagnose, 0, DiagnoseResponse.class)
                .thenAccept(gauges::set)
                .exceptionally(failure -> {
                    logSkipped(failure);
                    return null;
                }));
    }

    private static void repeat(OpenedMember member, String name, Runnable checkup) {
        var system = member.system();
        var blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        var timer = system.scheduler().scheduleWithFixedDelay(FIRST_DELAY, INTERVAL, () -> run(checkup), blocking);
        CoordinatedShutdown.get(system).addTask(CoordinatedShutdown.PhaseServiceStop(), "checkup-" + name, () -> {
            timer.cancel();
            return CompletableFuture.completedFuture(Done.getInstance());
        });
    }

    private static void run(Runnable checkup) {
        try {
            checkup.run();
        } catch (RuntimeException e) {
            logSkipped(e); // it would cancel the timer
        }
    }

    /** The store may just have been replaced or closed. */
    private static void logSkipped(Throwable failure) {
        log.debug("skipped a checkup", failure);
    }
}
