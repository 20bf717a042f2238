package io.actd.cli.actdctl;

import io.actd.cli.common.PointInTime;
import io.actd.protocol.extension.Change;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.kv.Range;
import java.util.List;
import java.util.function.Consumer;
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
            "Example:",
            "  actdctl changes config/ --from 10:30 --to 10:45",
            "",
            "POINT is " + PointInTime.FORMS + ".",
            "Each line has the revision, the time, PUT or DELETE, the key, and the value that was put or deleted."
        })
final class ChangesCommand extends ClientCommand {
    @Option(
            names = "--from",
            paramLabel = "POINT",
            description = "prints the changes after this point (default: the last compaction)")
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
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    @Override
    int run() {
        requireArgs(0, 1, "changes takes at most one argument: a prefix");
        requireFormat("simple", "json");
        var range = Range.of(args.isEmpty() ? List.of("") : args, true, false);
        var request = ChangesRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setNewestFirst(newestFirst)
                .setByRevision(byRevision)
                .setKeysOnly(keysOnly);
        if (from != null) request.setAfterRevision(new RevisionResolver(this).resolve("--from", from));
        if (to != null) request.setToRevision(new RevisionResolver(this).resolve("--to", to));
        long compacted = forEach(this, request, limit > 0 ? limit : Long.MAX_VALUE, this::print);
        if (from == null && compacted > 1)
            printError("the changes up to revision " + compacted + " have been compacted");
        return 0;
    }

    /** Reads up to {@code limit} changes page by page, and returns the revision of the last compaction, or 0. */
    static long forEach(ClientCommand command, ChangesRequest.Builder request, long limit, Consumer<Change> action) {
        for (long left = limit; ; ) {
            var page = command.call(
                    ExtensionGrpc.getChangesMethod(), request.setLimit(left).build());
            page.getChangesList().forEach(action);
            left -= page.getChangesCount();
            if (left <= 0 || page.getNextPageToken().isEmpty()) return page.getCompactRevision();
            if (request.getToRevision() == 0)
                request.setToRevision(page.getHeader().getRevision());
            request.setPageToken(page.getNextPageToken());
        }
    }

    private void print(Change change) {
        if (format().equals("json")) {
            println(GoJson.of(change));
            return;
        }
        var event = change.getEvent();
        var shown = event.getType() == Event.EventType.DELETE ? event.getPrevKv() : event.getKv();
        var time = change.getUnixMillis() == 0 ? "-" : PointInTime.exactText(change.getUnixMillis());
        var summary = change.getSummary();
        if (summary.getCreated() + summary.getUpdated() + summary.getDeleted() > 1) {
            println(event.getKv().getModRevision() + " " + time + " PREFIX " + GoText.quote(summary.getPrefix()) + " "
                    + summary.getCreated() + " created, " + summary.getUpdated() + " updated, " + summary.getDeleted()
                    + " deleted");
            return;
        }
        var heading = event.getKv().getModRevision() + " " + time + " " + event.getType() + " "
                + GoText.quote(shown.getKey());
        if (keysOnly) println(heading);
        else if (!kubernetes.printDiff(
                heading, event.getPrevKv().getValue(), event.getKv().getValue()))
            println(heading + " " + GoText.quote(shown.getValue()));
    }
}
