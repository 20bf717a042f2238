package io.actd.cli.actdctl;

import io.actd.cli.common.ByteSizes;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandGroup;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.extension.QuotaSetRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "quota",
        description = "Limits the keys and bytes under prefixes. Needs actd.",
        subcommands = {QuotaCommands.SetCommand.class, QuotaCommands.ListCommand.class, QuotaCommands.Delete.class})
final class QuotaCommands extends CommandGroup {
    private static int set(ClientCommand command, Quota.Builder quota, String done) {
        command.requireFormat("simple", "json", "protobuf", "fields");
        var response = command.call(
                ExtensionGrpc.getQuotaSetMethod(),
                QuotaSetRequest.newBuilder().setQuota(quota).build());
        return command.printHeaderOnly(
                response, response.getHeader(), "Quota of " + GoText.quote(quota.getPrefix()) + " " + done);
    }

    private static QuotaListResponse list(ClientCommand command) {
        return command.call(ExtensionGrpc.getQuotaListMethod(), QuotaListRequest.getDefaultInstance());
    }

    @Command(
            name = "set",
            description = "Creates or replaces the quota of a prefix: quota set PREFIX. An omitted limit is removed.",
            footer = {"", "Example:", "  actdctl quota set tenants/a/ --max-keys 10000 --max-bytes 50MB"})
    static final class SetCommand extends ClientCommand {
        @Option(names = "--max-keys", description = "maximum number of keys")
        long maxKeys;

        @Option(names = "--max-bytes", description = "maximum size of keys and values, e.g. 5000, 50MB or 1GiB")
        String maxBytes = "0";

        @Override
        int run() {
            requireArgs(1, 1, "quota set takes one argument: a prefix");
            long byteLimit = ByteSizes.parse(maxBytes)
                    .orElseThrow(() -> badArguments("--max-bytes must be a size such as 5000, 50MB or 1GiB"));
            if (maxKeys < 0 || (maxKeys == 0 && byteLimit == 0))
                throw badArguments("quota set needs a positive --max-keys or --max-bytes");
            var quota = Quota.newBuilder()
                    .setPrefix(bytes(args.getFirst()))
                    .setMaxKeys(maxKeys)
                    .setMaxBytes(byteLimit);
            return set(this, quota, "set");
        }
    }

    @Command(name = "list", description = "Lists the quotas with their usage.")
    static final class ListCommand extends ClientCommand {
        private static final String ROW = "%10s %10s %8s %8s  %s";

        @Override
        int run() {
            requireArgs(0, 0, "quota list takes no arguments");
            requireFormat("simple", "json", "protobuf");
            var response = list(this);
            return printFormatted(response, () -> printTable(response), null);
        }

        private void printTable(QuotaListResponse response) {
            println(String.format(ROW, "KEYS", "MAX KEYS", "SIZE", "MAX SIZE", "PREFIX"));
            for (var usage : response.getQuotasList()) {
                var quota = usage.getQuota();
                println(String.format(
                        ROW,
                        usage.getKeys(),
                        quota.getMaxKeys() == 0 ? "-" : quota.getMaxKeys(),
                        ByteSizes.text(usage.getLiveBytes()),
                        quota.getMaxBytes() == 0 ? "-" : ByteSizes.text(quota.getMaxBytes()),
                        quota.getPrefix().isEmpty() ? "(all keys)" : GoText.printable(quota.getPrefix())));
            }
        }
    }

    @Command(name = "delete", description = "Removes the quota of a prefix: quota delete PREFIX.")
    static final class Delete extends ClientCommand {
        @Override
        int run() {
            requireArgs(1, 1, "quota delete takes one argument: a prefix");
            var prefix = bytes(args.getFirst());
            if (list(this).getQuotasList().stream()
                    .noneMatch(usage -> usage.getQuota().getPrefix().equals(prefix)))
                throw new CommandException(CommandException.ERROR, "no quota found for prefix " + GoText.quote(prefix));
            return set(this, Quota.newBuilder().setPrefix(prefix), "deleted");
        }
    }
}
