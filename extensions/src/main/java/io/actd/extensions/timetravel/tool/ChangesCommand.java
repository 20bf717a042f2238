package io.actd.extensions.timetravel.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.inspection.tool.KubernetesOutput;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.mvcc.Event;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "changes",
        customSynopsis = "[PREFIX]",
        description = "Prints every put and deletion under a prefix, oldest first.",
        footer = {
            "",
            "Examples:",
            "  actdctl changes config/ --from 10:30 --to 10:45",
            "  actdctl changes /registry/ --from 1d --deletes-only --exclude /registry/events/ --backup /backup",
            "",
            "POINT is " + PointInTime.FORMS + ".",
            "Each line has the revision, the time, PUT or DELETE, the key, and the value that was put or deleted."
        })
public final class ChangesCommand extends ClientCommand {
    @Option(
            names = "--from",
            paramLabel = "POINT",
            description = "prints the changes after this point (default: the oldest one available)")
    @Nullable
    String from;

    @Option(names = "--to", paramLabel = "POINT", description = "prints the changes up to this point (default: now)")
    @Nullable
    String to;

    @Option(names = "--limit", description = "maximum number of results")
    long limit;

    @Option(names = "--newest-first", description = "reverses the order")
    boolean newestFirst;

    @Option(names = "--keys-only", description = "omits the values")
    boolean keysOnly;

    @Option(
            names = "--by-revision",
            description = "prints one line for each revision, with counts if it has changed several keys")
    boolean byRevision;

    @Mixin
    public ChangeFilter filter = new ChangeFilter();

    @Mixin
    public BackupOptions backup = new BackupOptions();

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    @Override
    protected void run() {
        requireArgs(0, 1, "changes takes at most one argument: a prefix");
        requireFormat("simple", "json");
        var range = Range.ofPrefixes(args).getFirst();
        var request = ChangesRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setNewestFirst(newestFirst)
                .setByRevision(byRevision)
                .setKeysOnly(keysOnly)
                .setDeletesOnly(filter.deletesOnly)
                .addAllExcludePrefixes(filter.excludedPrefixes())
                .setLimit(limit > 0 ? limit : Long.MAX_VALUE)
                .build();
        var start = PointInTime.parseIfSet("--from", from);
        var end = PointInTime.parseIfSet("--to", to);
        try (var history = backup.open(this)) {
            long missing = history.changes(request, start, end, this::print);
            if (from == null && missing > 1) {
                flush();
                printError("The changes up to revision " + missing
                        + (backup.location == null
                                ? " have been compacted. " + BackupOptions.ADVICE
                                : " are not in this series of the backup."));
            }
        }
    }

    private void print(Change change) {
        if (format().equals("json")) {
            println(GoJson.of(change));
            return;
        }
        var event = change.getEvent();
        var shown = event.getType() == Event.EventType.DELETE ? event.getPrevKv() : event.getKv();
        var time = change.getUnixMillis() == 0
                ? "-"
                : PointInTime.periodText(change.getUnixMillis(), change.getPrecisionMillis());
        var summary = change.getSummary();
        if (summary.getCreated() + summary.getUpdated() + summary.getDeleted() > 1) {
            println(event.getKv().getModRevision() + " " + time + " PREFIX " + GoText.quote(summary.getPrefix()) + " "
                    + summary.getCreated() + " created, " + summary.getUpdated() + " updated, " + summary.getDeleted()
                    + " deleted");
            return;
        }
        var heading = event.getKv().getModRevision() + " " + time + " " + event.getType() + " "
                + GoText.quote(shown.getKey());
        if (keysOnly) {
            println(heading);
        } else if (!kubernetes.printDiff(
                heading, event.getPrevKv().getValue(), event.getKv().getValue())) {
            println(heading + " " + GoText.quote(shown.getValue()));
        }
    }
}
