package io.actd.extensions.audit;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.Flags;
import io.actd.persistence.environment.RotatingFile;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The settings of the audit log.
 *
 * @param member the name of this member
 * @param file the names {@code stdout} and {@code stderr} stand for the streams
 * @param prefixes the key prefixes to audit; empty for all keys
 * @param blockWhenFull whether requests wait while the buffer is full; otherwise their lines are dropped and counted
 */
record AuditSettings(
        String member,
        Path file,
        Set<AuditKind> kinds,
        List<ByteString> prefixes,
        boolean blockWhenFull,
        RotatingFile.Rotation rotation) {
    /**
     * Reads the audit flags. Returns empty if auditing is disabled.
     *
     * @throws IllegalArgumentException for an unknown kind or an invalid rotation setting
     */
    static Optional<AuditSettings> of(Flags flags) {
        if (flags.text("audit-log").isEmpty()) return Optional.empty();
        return Optional.of(new AuditSettings(
                flags.text("name"),
                Path.of(flags.text("audit-log")),
                kinds(flags.list("audit-log-kinds")),
                flags.list("audit-log-prefixes").stream()
                        .map(ByteString::copyFromUtf8)
                        .toList(),
                flags.text("audit-log-overflow").equals("wait"),
                RotatingFile.Rotation.parse(flags.text("audit-log-rotation-config-json"))));
    }

    private static Set<AuditKind> kinds(List<String> names) {
        var kinds = EnumSet.noneOf(AuditKind.class);
        for (var name : names) {
            try {
                kinds.add(AuditKind.valueOf(name.toUpperCase(Locale.ROOT)));
            } catch (IllegalArgumentException e) {
                var all = List.of(AuditKind.values()).toString().toLowerCase(Locale.ROOT);
                throw new IllegalArgumentException("--audit-log-kinds: \"" + name + "\" is none of " + all, e);
            }
        }
        return kinds;
    }
}
