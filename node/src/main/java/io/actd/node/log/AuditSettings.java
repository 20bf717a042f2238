package io.actd.node.log;

import com.google.protobuf.ByteString;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagValues;
import io.actd.statemachine.operation.Operation.AuditKind;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The settings of the audit log.
 *
 * @param prefixes the key prefixes to audit; empty for all keys
 * @param blockWhenFull whether requests wait while the buffer is full; otherwise their lines are dropped and counted
 */
public record AuditSettings(
        Path file,
        Set<AuditKind> kinds,
        List<ByteString> prefixes,
        boolean blockWhenFull,
        LogSettings.Rotation rotation) {
    /**
     * Reads the audit flags. Returns empty if auditing is disabled.
     *
     * @throws ConfigException for an unknown kind or an invalid rotation setting
     */
    public static Optional<AuditSettings> from(FlagValues settings) throws ConfigException {
        if (settings.text("audit-log").isEmpty()) return Optional.empty();
        return Optional.of(new AuditSettings(
                Path.of(settings.text("audit-log")),
                kinds(settings.list("audit-log-kinds")),
                settings.list("audit-log-prefixes").stream()
                        .map(ByteString::copyFromUtf8)
                        .toList(),
                settings.text("audit-log-overflow").equals("wait"),
                LogSettings.rotation(settings.text("audit-log-rotation-config-json"))));
    }

    private static Set<AuditKind> kinds(List<String> names) throws ConfigException {
        var kinds = EnumSet.noneOf(AuditKind.class);
        for (var name : names) {
            try {
                kinds.add(AuditKind.valueOf(name.toUpperCase(Locale.ROOT)));
            } catch (IllegalArgumentException e) {
                var all = List.of(AuditKind.values()).toString().toLowerCase(Locale.ROOT);
                throw new ConfigException("--audit-log-kinds: \"" + name + "\" is none of " + all);
            }
        }
        return kinds;
    }
}
