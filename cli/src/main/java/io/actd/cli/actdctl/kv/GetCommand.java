package io.actd.cli.actdctl.kv;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.inspection.tool.KubernetesOutput;
import io.actd.extensions.timetravel.tool.BackupHistory;
import io.actd.extensions.timetravel.tool.BackupOptions;
import io.actd.extensions.timetravel.tool.ClusterHistory;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "get",
        customSynopsis = "KEY [END]",
        description = "Gets a key or a range of keys.",
        footer = {
            "",
            "Examples:",
            "  actdctl get greeting",
            "  actdctl get greeting --at 10:42",
            "  actdctl get --prefix /registry/ --keys-only"
        })
public final class GetCommand extends ClientCommand {
    private static final Map<String, SortTarget> TARGETS = Map.of(
            "CREATE",
            SortTarget.CREATE,
            "KEY",
            SortTarget.KEY,
            "MODIFY",
            SortTarget.MOD,
            "VALUE",
            SortTarget.VALUE,
            "VERSION",
            SortTarget.VERSION);

    @Option(names = "--consistency", description = "l for linearizable, s for serializable (default l)")
    String consistency = "l";

    @Option(names = "--order", description = "sort order: ASCEND or DESCEND")
    String order = "";

    @Option(
            names = "--sort-by",
            paramLabel = "<sort-by>",
            description = "sort target: CREATE, KEY, MODIFY, VALUE or VERSION")
    String sortBy = "";

    @Option(names = "--limit", description = "maximum number of results")
    long limit;

    @Option(names = "--prefix", description = "selects all keys with this prefix")
    boolean prefix;

    @Option(names = "--from-key", description = "selects all keys greater than or equal to this key")
    boolean fromKey;

    @Option(names = "--rev", paramLabel = "<rev>", description = "reads at this revision")
    long revision;

    @Option(names = "--at", paramLabel = "POINT", description = "reads at " + PointInTime.FORMS)
    String at = "";

    @Mixin
    public BackupOptions backup = new BackupOptions();

    @Option(names = "--keys-only", description = "prints only keys")
    boolean keysOnly;

    @Option(names = "--count-only", description = "prints only the count; requires -w fields")
    boolean countOnly;

    @Option(names = "--print-value-only", description = "prints only values")
    boolean valueOnly;

    @Option(names = "--min-create-rev", paramLabel = "<min-create-rev>", description = "minimum create revision")
    long minCreate;

    @Option(names = "--max-create-rev", paramLabel = "<max-create-rev>", description = "maximum create revision")
    long maxCreate;

    @Option(names = "--min-mod-rev", paramLabel = "<min-mod-rev>", description = "minimum mod revision")
    long minMod;

    @Option(names = "--max-mod-rev", paramLabel = "<max-mod-rev>", description = "maximum mod revision")
    long maxMod;

    @Option(names = "--stream", description = "streams the response in chunks, which saves server memory")
    public boolean stream;

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    /** The request for a server. */
    RangeRequest request() {
        var request = requestWithoutRevision();
        if (at.isEmpty()) return request.setRevision(revision).build();
        var keys = List.of(new Range(request.getKey(), request.getRangeEnd()));
        var point = PointInTime.parse("--at", at);
        return request.setRevision(new ClusterHistory(this).revision(point, keys, List.of(), request.getSerializable()))
                .build();
    }

    private RangeRequest.Builder requestWithoutRevision() {
        if (args.isEmpty()) {
            throw badArguments("get command needs one argument as key and an optional argument as range_end");
        }

        var range = Range.of(args, prefix, fromKey);
        if (keysOnly && countOnly) {
            throw badArguments("`--keys-only` and `--count-only` cannot be set at the same time, choose one");
        }

        if (!consistency.equals("l") && !consistency.equals("s")) {
            throw new CommandException(CommandException.BAD_VALUE, "unknown consistency flag \"" + consistency + "\"");
        }
        if (!at.isEmpty() && revision != 0) {
            throw badArguments("`--at` and `--rev` cannot be set at the same time, choose one");
        }

        return range.get()
                .setLimit(limit)
                .setSortOrder(sortOrder())
                .setSortTarget(sortTarget())
                .setSerializable(consistency.equals("s"))
                .setKeysOnly(keysOnly)
                .setCountOnly(countOnly)
                .setMinCreateRevision(minCreate)
                .setMaxCreateRevision(maxCreate)
                .setMinModRevision(minMod)
                .setMaxModRevision(maxMod);
    }

    private SortOrder sortOrder() {
        return switch (order.toUpperCase(Locale.ROOT)) {
            case "ASCEND" -> SortOrder.ASCEND;
            case "DESCEND" -> SortOrder.DESCEND;
            // With a sort target but no order, sort ascending.
            case "" -> sortBy.isEmpty() ? SortOrder.NONE : SortOrder.ASCEND;
            default -> throw new CommandException(CommandException.BAD_VALUE, "bad sort order " + order);
        };
    }

    private SortTarget sortTarget() {
        var target = sortBy.isEmpty() ? SortTarget.KEY : TARGETS.get(sortBy.toUpperCase(Locale.ROOT));
        if (target == null) throw new CommandException(CommandException.BAD_VALUE, "bad sort target " + sortBy);
        return target;
    }

    @Override
    protected void run() {
        var request =
                backup.location == null ? request() : requestWithoutRevision().build();
        if (countOnly && !format().equals("fields")) {
            throw badArguments("--count-only is only for `--write-out=fields`");
        }
        if (valueOnly && !format().equals("simple")) {
            throw badArguments("print-value-only is only for `--write-out=simple`");
        }
        requireFormat("simple", "json", "protobuf", "fields");
        try (var history = backup.open(this)) {
            if (history instanceof BackupHistory saved) print(readBackup(saved, request));
            else print(stream ? readStreamed(request) : call(KVGrpc.getRangeMethod(), request));
        }
    }

    private RangeResponse readBackup(BackupHistory saved, RangeRequest request) {
        if (request.getKey().isEmpty()) throw CommandException.error(EtcdError.KEY_NOT_PROVIDED.text());
        var time = !at.isEmpty()
                ? PointInTime.parse("--at", at)
                : revision > 0 ? new PointInTime.Revision(revision) : null;
        return saved.range(saved.find(time), request);
    }

    private RangeResponse readStreamed(RangeRequest request) {
        var all = RangeResponse.newBuilder();
        try (var chunks = client().stream(KVGrpc.getRangeStreamMethod())) {
            chunks.send(request, true);
            long nanos = flags().timeout().toNanos();
            for (var chunk = chunks.next(nanos); chunk != null; chunk = chunks.next(nanos)) {
                all.mergeFrom(chunk.getRangeResponse());
            }
        }
        return all.build();
    }

    public void print(RangeResponse response) {
        printFormatted(
                response, () -> response.getKvsList().forEach(kv -> kubernetes.printKeyValue(kv, valueOnly)), () -> {
                    response.getKvsList().forEach(kv -> printFields("", kv));
                    printField("More", response.getMore());
                    printField("Count", response.getCount());
                });
    }
}
