package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.PointInTime;
import io.actd.node.rpc.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.kv.Range;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Scanner;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "undo",
        customSynopsis = "PREFIX --to POINT",
        description = "Restores all keys with a prefix to an earlier state.",
        footer = {
            "",
            "Example:",
            "  actdctl undo config/ --to 10:42",
            "",
            "POINT is " + PointInTime.FORMS + ".",
            "The preview marks current values with - and restored values with +.",
            "An undo is one atomic write, or several if the preview says so. A write fails if its keys have changed since the preview.",
            "Each request may take up to 60s unless --command-timeout is set."
        })
final class UndoCommand extends ClientCommand {
    private static final int MAX_SHOWN_VALUE_BYTES = 200;
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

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

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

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

        var preview = undo(request.clone()
                .setDryRun(true)
                .setAllowSteps(true)
                .setLimit(limit)
                .build());
        var steps = preview.getStepsList();
        if (!json) printPreview(preview, revision);
        if (steps.size() > 1) {
            flush();
            printError("This is too large for one atomic write. It takes " + steps.size()
                    + " steps, and clients see the states between them.\nIf it is interrupted, "
                    + howToContinue(revision));
        }
        if (dryRun || changes(preview) == 0) return printFormatted(preview, () -> {}, null);
        if (!yes) confirm();
        var result = apply(
                request.setUnchangedSince(preview.getHeader().getRevision()).build(), preview);
        return printFormatted(
                result,
                () -> println("Undone at revision " + result.getHeader().getRevision() + ": " + result.getCreated()
                        + " created, " + result.getUpdated() + " updated, " + result.getDeleted() + " deleted"
                        + (result.getSkipped() == 0 ? "" : ", " + result.getSkipped() + " skipped")),
                null);
    }

    private UndoResponse apply(UndoRequest whole, UndoResponse preview) {
        var steps = preview.getStepsList();
        if (steps.isEmpty()) return write(whole);
        var total = UndoResponse.newBuilder().setSkipped(preview.getSkipped());
        for (int i = 0; i < steps.size(); i++) {
            var step = steps.get(i);
            var position = (i + 1) + " of " + steps.size();
            var part = whole.toBuilder().setKey(step.getKey());
            if (!step.getNextKey().isEmpty()) part.setRangeEnd(step.getNextKey());
            try {
                add(total, write(part.build()));
            } catch (RpcException e) {
                if (steps.size() == 1) throw e;
                printError("Stopped at step " + position + ". The earlier steps have changed " + changes(total.build())
                        + " of " + changes(preview) + " keys, and remain in effect.");
                printError(
                        e.text().equals(EtcdError.COMPACTED.text())
                                ? "Only a backup can restore the other keys."
                                : "Once the cause is removed, " + howToContinue(whole.getToRevision()));
                throw CommandException.error(e.text().replace(", so nothing was undone", ""));
            }
            total.setSkipped(total.getSkipped() - step.getSkipped()); // the result replaces the preview's count
            if (steps.size() > 1)
                printError("Step " + position + ": " + changes(total.build()) + " of " + changes(preview) + " keys");
        }
        return total.build();
    }

    private UndoResponse write(UndoRequest request) {
        try {
            return undo(request);
        } catch (RpcException e) {
            if (e.code() == RpcException.DEADLINE_EXCEEDED || e.code() == RpcException.UNAVAILABLE)
                printError("The last write may still take effect. --dry-run shows what remains to undo.");
            throw e;
        }
    }

    private UndoResponse undo(UndoRequest request) {
        var timeout = flags().timeoutOr(DEFAULT_TIMEOUT);
        return client().call(ExtensionGrpc.getUndoMethod(), request, timeout);
    }

    private static String howToContinue(long revision) {
        return "repeat the command with --to " + revision + " to continue, before that revision is compacted.";
    }

    private static void add(UndoResponse.Builder total, UndoResponse part) {
        total.setHeader(part.getHeader())
                .setCreated(total.getCreated() + part.getCreated())
                .setUpdated(total.getUpdated() + part.getUpdated())
                .setDeleted(total.getDeleted() + part.getDeleted())
                .setSkipped(total.getSkipped() + part.getSkipped());
    }

    private static long changes(UndoResponse response) {
        return response.getCreated() + response.getUpdated() + response.getDeleted();
    }

    private void printPreview(UndoResponse preview, long revision) {
        for (var event : preview.getEventsList()) {
            if (kubernetes.printDiff(
                    event.getKv().getKey(),
                    event.getPrevKv().getValue(),
                    event.getKv().getValue())) continue;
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
