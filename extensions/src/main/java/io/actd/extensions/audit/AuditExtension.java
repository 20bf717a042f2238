package io.actd.extensions.audit;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;

/** Writes the audit log if {@code --audit-log} is set. */
public final class AuditExtension implements Extension {
    @Override
    public void validate(Flags flags) {
        AuditSettings.of(flags);
    }

    @Override
    public void setUp(MemberSetup setup) {
        var settings = AuditSettings.of(setup.flags()).orElse(null);
        if (settings == null) return;
        AuditFile file;
        try {
            file = new AuditFile(settings);
        } catch (IOException e) {
            throw new UncheckedIOException("--audit-log " + settings.file() + ": " + e.getMessage(), e);
        }
        var readers =
                new LogReaders(file, settings.member(), setup.environment().clock()::nanoTime);
        setup.onOpened(member -> recordEnds(readers, member.system()));
        setup.onClosed(() -> {
            readers.endIdle(Duration.ZERO);
            file.close();
        });
        setup.metrics().counter("actd_audit_dropped_total", "Audit log lines dropped.", file::dropped);
        var log = new AuditLog(file, settings.member(), settings.kinds(), settings.prefixes(), readers);
        setup.addCallListener(log);
        setup.addMemberListener(log::onEvent);
    }

    /** The timer ends with the member's actor system. */
    private static void recordEnds(LogReaders readers, ActorSystem<?> system) {
        var interval = LogReaders.IDLE.dividedBy(6);
        Runnable check = () -> readers.endIdle(LogReaders.IDLE);
        var timer = system.scheduler().scheduleWithFixedDelay(interval, interval, check, system.executionContext());
        system.getWhenTerminated().thenRun(timer::cancel);
    }
}
