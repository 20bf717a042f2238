package io.actd.node.config;

import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagValues;
import io.actd.protocol.GoDuration;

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
        if (mode.equals("revision")) {
            long count = plain ? Long.parseLong(text) : GoDuration.parse(text).toNanos();
            return count > 0 ? new AutoCompaction.Revisions(count) : AutoCompaction.Off.INSTANCE;
        }
        var retention = GoDuration.parse(plain ? text + "h" : text);
        return retention.isPositive() ? new AutoCompaction.Periodic(retention) : AutoCompaction.Off.INSTANCE;
    }
}
