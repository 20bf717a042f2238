package io.actd.node.config;

import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.GoDuration;
import java.time.Duration;

/** Parses {@code --auto-compaction-mode} and {@code --auto-compaction-retention} (spec OP-93, V10, V11). */
final class CompactionRetention {
    private CompactionRetention() {}

    static AutoCompaction of(FlagValues settings) throws ConfigException {
        var mode = settings.text("auto-compaction-mode");
        if (mode.isEmpty()) throw new ConfigException("undefined auto-compaction-mode");
        if (!mode.equals("periodic") && !mode.equals("revision")) {
            throw new ConfigException("unknown auto-compaction-mode \"" + mode + "\"");
        }
        try {
            return read(mode, settings.text("auto-compaction-retention"));
        } catch (IllegalArgumentException e) {
            throw new ConfigException("error parsing CompactionRetention: " + e.getMessage());
        }
    }

    /** A plain number is hours or revisions; any other text is a duration, which revision mode reads as its nanoseconds. */
    private static AutoCompaction read(String mode, String text) {
        if (text.isEmpty()) return AutoCompaction.Off.INSTANCE;
        var plain = text.matches("\\d{1,18}");
        var revisions = mode.equals("revision");
        var hours = plain ? Long.parseLong(text) : 0;
        if (plain && !revisions && hours > Duration.ofNanos(Long.MAX_VALUE).toHours()) {
            throw new IllegalArgumentException("time: invalid duration \"" + text + "h\"");
        }
        var retention = plain ? Duration.ofHours(revisions ? 0 : hours) : GoDuration.parse(text);
        var count = plain ? Long.parseLong(text) : retention.toNanos();
        if (count <= 0) return AutoCompaction.Off.INSTANCE;
        return revisions ? new AutoCompaction.Revisions(count) : new AutoCompaction.Periodic(retention);
    }
}
