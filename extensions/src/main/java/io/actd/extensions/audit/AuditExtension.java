package io.actd.extensions.audit;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import java.io.IOException;
import java.io.UncheckedIOException;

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
        setup.onClosed(file::close);
        setup.metrics().counter("actd_audit_dropped_total", "Audit log lines dropped.", file::dropped);
        var log = new AuditLog(file, settings.kinds(), settings.prefixes());
        setup.addCallListener(log);
        setup.addMemberListener(log);
    }
}
