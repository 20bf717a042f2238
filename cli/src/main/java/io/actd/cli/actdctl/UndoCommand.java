package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.PointInTime;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.Scanner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "undo",
        description = "Restores all keys with a prefix to an earlier state, atomically: undo PREFIX --to POINT.",
        footer = {
            "",
            "Example:",
            "  actdctl undo config/ --to 10:42",
            "",
            "POINT is " + PointInTime.FORMS + ".",
            "The preview marks current values with - and restored values with +. If a key changes after it, nothing is undone."
        })
final class UndoCommand extends ClientCommand {
    private static final int MAX_SHOWN_VALUE_BYTES = 200;

    @Option(names = "--to", paramLabel = "POINT", description = "the revision or time to restore")
    @Nullable
    String to;

    @Option(names = "--dry-run", description = "only prints the preview")
    boolean dryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "does not ask for confirmation")
    boolean yes;

    @Option(names = "--limit", description = "maximum number of keys in the preview (default 100)")
    long limit = 100;

    @Override
    int run() {
        requireArgs(1, 1, "undo needs one argument: a prefix");
        if (to == null) throw badArguments("undo needs --to: the revision or time to restore");
        requireFormat("simple", "json");
        boolean json = format().equals("json");
        if (json && !yes && !dryRun) throw badArguments("with `--write-out=json`, undo needs `--yes` or `--dry-run`");
        var range = Range.of(args, true, false);
        long revision = new RevisionResolver(this).resolve("--to", to);
        var request = UndoRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setToRevision(revision);

        var preview = call(
                ExtensionGrpc.getUndoMethod(),
                request.clone().setDryRun(true).setLimit(limit).build());
        if (!json) printPreview(preview, revision);
        if (dryRun || changes(preview) == 0) return printFormatted(preview, () -> {}, null);
        if (!yes) confirm();
        var result = call(
                ExtensionGrpc.getUndoMethod(),
                request.setUnchangedSince(preview.getHeader().getRevision()).build());
        return printFormatted(
                result,
                () -> println("Undone at revision " + result.getHeader().getRevision() + ": " + result.getCreated()
                        + " created, " + result.getUpdated() + " updated, " + result.getDeleted() + " deleted"
                        + (result.getSkipped() == 0 ? "" : ", " + result.getSkipped() + " skipped")),
                null);
    }

    private static long changes(UndoResponse response) {
        return response.getCreated() + response.getUpdated() + response.getDeleted();
    }

    private void printPreview(UndoResponse preview, long revision) {
        for (var event : preview.getEventsList()) {
            if (event.hasPrevKv()) printLine("- ", event.getPrevKv());
            if (event.getType() == Event.EventType.PUT) printLine("+ ", event.getKv());
        }
        long omitted = changes(preview) - preview.getEventsCount();
        if (omitted > 0) println("... and " + omitted + " more");
        if (preview.getSkipped() > 0)
            println("Keys that are skipped because their lease is gone: " + preview.getSkipped());
        println(
                changes(preview) == 0
                        ? "Nothing to undo since revision " + revision
                        : "Back to revision " + revision + ": " + preview.getCreated() + " to create, "
                                + preview.getUpdated() + " to update, " + preview.getDeleted() + " to delete");
    }

    /** Quotes the bytes, so that a stored value cannot forge a line of the preview. */
    private void printLine(String sign, KeyValue kv) {
        var value = kv.getValue();
        var shown = value.substring(0, Math.min(value.size(), MAX_SHOWN_VALUE_BYTES));
        println(sign + GoText.quote(kv.getKey()) + " " + GoText.quote(shown)
                + (shown.size() < value.size() ? "... (" + value.size() + " bytes)" : ""));
    }

    private void confirm() {
        flush();
        System.err.print("Apply these changes? [y/N] ");
        var input = new Scanner(System.in, StandardCharsets.UTF_8);
        if (!input.hasNextLine()) {
            printError("");
            throw CommandException.error("nothing was undone: there is no input to confirm it; use --yes");
        }
        if (!input.nextLine().strip().matches("(?i)y|yes")) throw CommandException.error("nothing was undone");
    }
}
