package io.actd.extensions.quota.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.GoText;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageResponse;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "usage",
        customSynopsis = "[PREFIX]",
        description = "Shows keys, sizes and write rates for the children of a prefix. Needs actd.",
        footer = {
            "",
            "Examples:",
            "  actdctl usage /registry/              # largest first",
            "  actdctl usage --sort-by history       # what a compaction would free",
            "  actdctl usage --hot-keys 10           # also the most often written keys"
        })
public final class UsageCommand extends ClientCommand {
    @Option(names = "--sort-by", description = "size, keys, history, writes or name (default ${DEFAULT-VALUE})")
    String sortBy = "size";

    @Option(names = "--limit", description = "maximum number of children (default ${DEFAULT-VALUE})")
    long limit = 20;

    @Option(names = "--delimiter", description = "ends the name of a child (default ${DEFAULT-VALUE})")
    String delimiter = "/";

    @Option(names = "--hot-keys", description = "number of the most often written keys to show")
    long hotKeys;

    @Override
    protected void run() {
        requireArgs(0, 1, "usage takes at most one argument: a prefix");
        requireFormat("simple", "json", "protobuf");
        if (limit < 1 || hotKeys < 0) {
            throw badArguments("--limit must be positive, and --hot-keys must not be negative");
        }
        var request = UsageRequest.newBuilder()
                .setPrefix(bytes(args.isEmpty() ? "" : args.getFirst()))
                .setDelimiter(bytes(delimiter))
                .setOrder(order())
                .setLimit(limit)
                .setHotKeys(hotKeys);
        var response = client().call(ExtensionGrpc.getUsageMethod(), request.build(), flags().scanTimeout());
        printFormatted(response, () -> printReport(response));
    }

    private UsageRequest.Order order() {
        return switch (sortBy.toLowerCase(Locale.ROOT)) {
            case "size" -> UsageRequest.Order.LIVE_BYTES;
            case "keys" -> UsageRequest.Order.KEYS;
            case "history" -> UsageRequest.Order.HISTORY_BYTES;
            case "writes" -> UsageRequest.Order.WRITES;
            case "name" -> UsageRequest.Order.NAME;
            default -> throw badArguments("--sort-by must be size, keys, history, writes or name");
        };
    }

    private void printReport(UsageResponse response) {
        printTable("PREFIX", response.getChildrenList());
        var others = minus(response.getTotal(), response.getChildrenList());
        if (others.getKeys() > 0 || others.getHistoryBytes() > 0) println(row(others, "(others)"));
        println(row(response.getTotal(), "(total)"));
        if (hotKeys == 0) return;
        println("");
        printTable("HOT KEY", response.getHotKeysList());
    }

    private void printTable(String title, List<PrefixUsage> rows) {
        println(heading(title));
        rows.forEach(usage -> println(row(usage, GoText.printable(usage.getPrefix()))));
    }

    /** Returns what the total has besides these parts. */
    static PrefixUsage minus(PrefixUsage total, List<PrefixUsage> parts) {
        var rest = total.toBuilder();
        for (var part : parts) {
            rest.setKeys(rest.getKeys() - part.getKeys())
                    .setLiveBytes(rest.getLiveBytes() - part.getLiveBytes())
                    .setHistoryBytes(rest.getHistoryBytes() - part.getHistoryBytes())
                    .setWritesPerSecond(Math.max(0, rest.getWritesPerSecond() - part.getWritesPerSecond()));
        }
        return rest.build();
    }

    public static String heading(String title) {
        return String.format("%10s %8s %8s %9s  %s", "KEYS", "SIZE", "HISTORY", "WRITES/S", title);
    }

    public static String row(PrefixUsage usage, String name) {
        return String.format(
                Locale.ROOT,
                "%10d %8s %8s %9.1f  %s",
                usage.getKeys(),
                ByteSizes.text(usage.getLiveBytes()),
                ByteSizes.text(usage.getHistoryBytes()),
                usage.getWritesPerSecond(),
                name);
    }
}
