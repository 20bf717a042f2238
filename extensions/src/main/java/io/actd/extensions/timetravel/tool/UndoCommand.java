package io.actd.extensions.timetravel.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.inspection.tool.KubernetesOutput;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "undo",
        customSynopsis = "PREFIX... --to POINT",
        description = "Restores all keys with a prefix to an earlier state.",
        footer = {
            "",
            "Examples:",
            "  actdctl undo config/ --to 10:42",
            "  actdctl undo /registry/{configmaps,deployments}/shop/ --to 1d --backup /backup",
            "",
            "POINT is " + PointInTime.FORMS + ".",
            "The preview marks current values with - and restored values with +.",
            "An undo is one atomic write, or several if the preview says so. A write"
                    + " fails if its keys have changed since the preview.",
            "Each request may take up to 60s unless --command-timeout is set."
        })
public final class UndoCommand extends ClientCommand {
    private static final int MAX_SHOWN_VALUE_BYTES = 200;
    private static final int MAX_PROGRESS_LINES = 100;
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

    @Option(names = "--force", description = "accepts the backup of another cluster")
    boolean force;

    @Option(
            names = "--allow-protected",
            description = "also changes Pekko journals, locks, elections and queues, which"
                    + " breaks their guarantees; stop their clients first")
    boolean allowProtected;

    @Mixin
    public ChangeFilter filter = new ChangeFilter();

    @Mixin
    public BackupOptions backup = new BackupOptions();

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    /**
     * An undo after its preview.
     *
     * @param seriesFlag selects the series of the backup; empty for the history of the cluster
     * @param skipped the skipped keys that no step reports
     * @param step applies the step with this index; called in ascending order
     */
    private record Plan(
            UndoResponse preview,
            long revision,
            String seriesFlag,
            int steps,
            long skipped,
            IntFunction<UndoResponse> step) {
        String howToContinue() {
            return "repeat the command with --to " + revision + seriesFlag + " to continue"
                    + (seriesFlag.isEmpty() ? ", before that revision is compacted." : ".");
        }
    }

    @Override
    protected void run() {
        requireArgs(1, Integer.MAX_VALUE, "undo needs an argument: a prefix");
        if (to == null) throw badArguments("undo needs --to: the revision or time to restore");
        requireFormat("simple", "json");
        if (format().equals("json") && !yes && !dryRun) {
            throw badArguments("with `--write-out=json`, undo needs `--yes` or `--dry-run`");
        }
        filter.requireOverlap(args);
        var ranges = Range.ofPrefixes(args);
        var point = PointInTime.parse("--to", to);
        try (var history = backup.open(this)) {
            if (history instanceof ClusterHistory cluster && ranges.size() == 1 && !filter.isSet() && !allowProtected) {
                execute(planOnServer(ranges.getFirst(), cluster.revision(point, ranges, List.of(), false)));
            } else {
                undoWithTransactions(history, point, ranges);
            }
        }
    }

    private Plan planOnServer(Range range, long revision) {
        var request = UndoRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setToRevision(revision);
        UndoResponse preview;
        try {
            preview = undo(request.clone().setDryRun(true).setAllowSteps(true).setLimit(limit));
        } catch (RpcException e) {
            throw ClusterHistory.withAdvice(e);
        }
        request.setUnchangedSince(preview.getHeader().getRevision());
        var steps = preview.getStepsList();
        if (steps.isEmpty()) return new Plan(preview, revision, "", 1, 0, index -> undo(request));
        long skippedInSteps =
                steps.stream().mapToLong(UndoResponse.Step::getSkipped).sum();
        return new Plan(preview, revision, "", steps.size(), preview.getSkipped() - skippedInSteps, index -> {
            var step = steps.get(index);
            var part = request.clone().setKey(step.getKey());
            return undo(step.getNextKey().isEmpty() ? part : part.setRangeEnd(step.getNextKey()));
        });
    }

    private UndoResponse undo(UndoRequest.Builder request) {
        return client().call(ExtensionGrpc.getUndoMethod(), request.build(), flags().timeoutOr(DEFAULT_TIMEOUT));
    }

    /**
     * Restoring a backup takes long, so this first finds out whether the cluster is the right one, and lets the user
     * read.
     */
    private void checkCluster(BackupHistory saved, List<Range> ranges) {
        long clusterId = 0;
        for (var range : ranges) {
            clusterId = new ClusterHistory(this).header(range).getClusterId();
        }
        var savedCluster = saved.cluster();
        if (force || savedCluster.isEmpty() || savedCluster.equals(Long.toHexString(clusterId))) return;
        throw CommandException.error(backup.location + " is the backup of cluster " + savedCluster + ", and this is "
                + Long.toHexString(clusterId) + ": check --endpoints, or add --force to copy its keys to this cluster");
    }

    private void undoWithTransactions(History history, PointInTime point, List<Range> ranges) {
        if (history instanceof BackupHistory saved) checkCluster(saved, ranges);
        // A restored cluster reuses revisions, so a revision alone may be ambiguous in a backup.
        var series = history instanceof BackupHistory saved
                ? " --series " + saved.find(point).series().name()
                : "";
        var old = history.keys(point, ranges, filter.excludedPrefixes());
        try (var undo = new TxnUndo(this, flags().timeoutOr(DEFAULT_TIMEOUT))) {
            var preview = undo.plan(old, ranges, filter, limit, allowProtected);
            var changes = undo.changes();
            execute(new Plan(
                    preview,
                    old.revision(),
                    series,
                    undo.countSteps(),
                    preview.getSkipped(),
                    index -> undo.applyStep(changes)));
        }
    }

    private void execute(Plan plan) {
        if (!format().equals("json")) printPreview(plan.preview, plan.revision);
        if (plan.steps > 1) {
            flush();
            printError("This is too large for one atomic write. It takes " + plan.steps
                    + " steps, and clients see the states between them.\nIf it is interrupted, "
                    + plan.howToContinue());
        }
        if (dryRun || changes(plan.preview) == 0) {
            printFormatted(plan.preview, () -> {});
            return;
        }
        if (!yes) confirm(changes(plan.preview));
        var result = apply(plan);
        printFormatted(
                result,
                () -> println("Undone at revision " + result.getHeader().getRevision() + ": " + result.getCreated()
                        + " created, " + result.getUpdated() + " updated, " + result.getDeleted() + " deleted"
                        + (result.getSkipped() == 0 ? "" : ", " + result.getSkipped() + " skipped")));
    }

    private static UndoResponse apply(Plan plan) {
        var total = UndoResponse.newBuilder().setSkipped(plan.skipped);
        var ofAll = " of " + changes(plan.preview) + " keys";
        for (int i = 0; i < plan.steps; i++) {
            var position = (i + 1) + " of " + plan.steps;
            try {
                add(total, plan.step.apply(i));
            } catch (RpcException e) {
                if (e.isUnanswered()) {
                    printError("The last write may still take effect. --dry-run shows what remains to undo.");
                }
                if (plan.steps == 1) throw ClusterHistory.withAdvice(e);
                printError("Stopped at step " + position + ". The earlier steps have changed " + changes(total.build())
                        + ofAll + ", and remain in effect.");
                printError(
                        e.is(EtcdError.COMPACTED)
                                ? "To restore the other keys, repeat the command with --to " + plan.revision
                                        + " and with --backup."
                                : "Once the cause is removed, " + plan.howToContinue());
                throw CommandException.error(e.text().replace(", so nothing was undone", ""));
            }
            if (plan.steps > 1 && (i + 1) % Math.ceilDiv(plan.steps, MAX_PROGRESS_LINES) == 0) {
                printError("Step " + position + ": " + changes(total.build()) + ofAll);
            }
        }
        return total.build();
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
        println(
                changes(preview) == 0
                        ? "Nothing to undo since revision " + revision
                        : "Back to revision " + revision + ": " + preview.getCreated() + " to create, "
                                + preview.getUpdated() + " to update, " + preview.getDeleted() + " to delete");
        if (preview.getSkipped() > 0) {
            println("Keys that are skipped because their lease is gone: " + preview.getSkipped());
        }
        for (var event : preview.getEventsList()) {
            if (kubernetes.printDiff(
                    event.getKv().getKey(),
                    event.getPrevKv().getValue(),
                    event.getKv().getValue())) {
                continue;
            }
            if (event.hasPrevKv()) printLine("- ", event.getPrevKv());
            if (event.getType() == Event.EventType.PUT) printLine("+ ", event.getKv());
        }
        long omitted = changes(preview) - preview.getEventsCount();
        if (omitted > 0) println("... and " + omitted + " more");
    }

    /** Quotes the bytes, so that a stored value cannot forge a line of the preview. */
    private void printLine(String sign, KeyValue kv) {
        var value = kv.getValue();
        var shown = value.substring(0, Math.min(value.size(), MAX_SHOWN_VALUE_BYTES));
        println(sign + GoText.quote(kv.getKey()) + " " + GoText.quote(shown)
                + (shown.size() < value.size() ? "... (" + value.size() + " bytes)" : ""));
    }

    private void confirm(long keys) {
        flush();
        System.err.print("Change " + keys + (keys == 1 ? " key" : " keys") + "? [y/N] ");
        var input = new Scanner(System.in, StandardCharsets.UTF_8);
        if (!input.hasNextLine()) {
            printError("");
            throw CommandException.error("nothing was undone: there is no input to confirm it; use --yes");
        }
        if (!input.nextLine().strip().matches("(?i)y|yes")) throw CommandException.error("nothing was undone");
    }
}
