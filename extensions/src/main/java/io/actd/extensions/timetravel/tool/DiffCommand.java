package io.actd.extensions.timetravel.tool;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.inspection.tool.KubernetesOutput;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "diff",
        customSynopsis = "[PREFIX...] --from POINT [--to POINT]",
        description = "Prints how keys differ between two revisions or times.",
        footer = {
            "",
            "Examples:",
            "  actdctl diff config/ --from 120 --to 150",
            "  actdctl diff config/ --from 2d --to 1d --backup /backup",
            "",
            "POINT is " + PointInTime.FORMS + ".",
            "Old values are marked with -, new values with +. In a text of"
                    + " several lines, only the changed lines are marked."
        })
public final class DiffCommand extends ClientCommand {
    @Option(names = "--from", paramLabel = "POINT", description = "the revision or time of the old values")
    @Nullable
    String from;

    @Option(names = "--to", paramLabel = "POINT", description = "the revision or time of the new values (default: now)")
    @Nullable
    String to;

    @Option(names = "--rev", paramLabel = "REVISION", description = "stands for --from, and a second time for --to")
    List<Long> revisions = List.of();

    @Mixin
    public ChangeFilter filter = new ChangeFilter();

    @Mixin
    public BackupOptions backup = new BackupOptions();

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    @Override
    protected void run() {
        if (from == null && revisions.isEmpty()) throw badArguments("diff needs --rev or --from: the earlier revision");
        requireFormat("simple");
        var compared = new ArrayList<PointInTime>();
        if (from != null) compared.add(PointInTime.parse("--from", from));
        for (long revision : revisions) compared.add(new PointInTime.Revision(Math.max(0, revision)));
        if (to != null) compared.add(PointInTime.parse("--to", to));
        if (compared.size() > 2) throw badArguments("diff compares two revisions");
        boolean toLatest = compared.size() < 2 || compared.getLast().equals(new PointInTime.Revision(0));
        var ranges = Range.ofPrefixes(args);
        try (var history = backup.open(this)) {
            var before = history.keys(compared.getFirst(), ranges, filter.excludedPrefixes());
            var after = history.keys(toLatest ? null : compared.getLast(), ranges, filter.excludedPrefixes());
            filter.merge(before.keyValues(), after.keyValues(), this::printDifference);
        }
    }

    private void printDifference(@Nullable KeyValue old, @Nullable KeyValue now) {
        if (old != null && now != null && old.getValue().equals(now.getValue())) return;
        if (kubernetes.printDiff(
                Objects.requireNonNull(old == null ? now : old).getKey(),
                old == null ? ByteString.EMPTY : old.getValue(),
                now == null ? ByteString.EMPTY : now.getValue())) {
            return;
        }
        if (old != null && now != null && printTextDiff(old, now)) return;
        if (old != null) printChange("- ", old);
        if (now != null) printChange("+ ", now);
    }

    /** Returns false and prints nothing unless both values are texts, of which one has several lines. */
    private boolean printTextDiff(KeyValue old, KeyValue now) {
        if (flags().hex || !isText(old.getValue()) || !isText(now.getValue())) return false;
        // Unlike lines(), this keeps a difference in the line endings.
        var before = List.of(old.getValue().toStringUtf8().split("\n", -1));
        var after = List.of(now.getValue().toStringUtf8().split("\n", -1));
        if (before.size() == 1 && after.size() == 1) return false;
        int end = before.getLast().isEmpty() && after.getLast().isEmpty() ? 1 : 0;
        println("=== " + GoText.quote(old.getKey()));
        kubernetes.printChangedLines(before.subList(0, before.size() - end), after.subList(0, after.size() - end));
        return true;
    }

    private static boolean isText(ByteString value) {
        return value.isValidUtf8()
                && value.toStringUtf8().chars().allMatch(c -> !Character.isISOControl(c) || Character.isWhitespace(c));
    }

    private void printChange(String sign, KeyValue kv) {
        print(sign);
        print(kv.getKey());
        print(" ");
        bytes(kv.getValue());
    }
}
