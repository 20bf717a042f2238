package io.actd.extensions.quota.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.SizeParser;
import io.actd.protocol.ByteSizes;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaListResponse;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.RoleQuota;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "quota",
        description = "Limits prefixes and the users of roles. Needs actd.",
        subcommands = {QuotaCommands.SetCommand.class, QuotaCommands.ListCommand.class, QuotaCommands.Delete.class})
public final class QuotaCommands extends CommandGroup {
    private static void set(ClientCommand command, QuotaSetRequest.Builder request, String done) {
        command.requireFormat("simple", "json", "protobuf", "fields");
        var response = command.client()
                .call(
                        ExtensionGrpc.getQuotaSetMethod(),
                        request.build(),
                        command.flags().scanTimeout());
        var target = request.hasRoleQuota()
                ? "role " + GoText.quote(request.getRoleQuota().getRole())
                : GoText.quote(request.getQuota().getPrefix());
        command.printHeaderOnly(response, "Quota of " + target + " " + done);
    }

    private static void requireTarget(ClientCommand command, String role, String verb) {
        int count = role.isEmpty() ? 1 : 0;
        command.requireArgs(count, count, "quota " + verb + " takes either a prefix or --role");
    }

    private static QuotaListResponse list(ClientCommand command) {
        return command.call(ExtensionGrpc.getQuotaListMethod(), QuotaListRequest.getDefaultInstance());
    }

    @Command(
            name = "set",
            customSynopsis = {"PREFIX", "--role ROLE"},
            description = "Creates or replaces a quota. An omitted limit is removed.",
            footer = {
                "",
                "Examples:",
                "  actdctl quota set tenants/a/ --max-keys 10000 --max-bytes 50MB",
                "  actdctl quota set --role tenant-a --max-request-rate 1000 --max-write-rate 100"
            })
    static final class SetCommand extends ClientCommand {
        @Option(names = "--max-keys", description = "maximum number of keys")
        long maxKeys;

        @Option(names = "--max-bytes", description = "maximum size of keys and values, e.g. 5000, 50MB or 1GiB")
        String maxBytes = "0";

        @Option(
                names = "--max-history-bytes",
                description = "maximum size of the history; default: a share of the free space")
        String maxHistoryBytes = "0";

        @Option(names = "--role", description = "limits each user of this role instead of a prefix")
        String role = "";

        @Option(names = "--max-request-rate", description = "with --role: requests per second on each member")
        long maxRequestRate;

        @Option(names = "--max-write-rate", description = "with --role: writes per second on each member")
        long maxWriteRate;

        @Option(
                names = "--max-write-byte-rate",
                description = "with --role: size of the writes per second on each member")
        String maxWriteByteRate = "0";

        @Option(names = "--max-watches", description = "with --role: watches on each member")
        long maxWatches;

        @Option(names = "--max-leases", description = "with --role: leases; default: a share of the free space")
        long maxLeases;

        @Override
        protected void run() {
            requireTarget(this, role, "set");
            var ofPrefix = Quota.newBuilder()
                    .setMaxKeys(maxKeys)
                    .setMaxBytes(size("--max-bytes", maxBytes))
                    .setMaxHistoryBytes(size("--max-history-bytes", maxHistoryBytes));
            var ofRole = RoleQuota.newBuilder()
                    .setMaxRequestsPerSecond(maxRequestRate)
                    .setMaxWritesPerSecond(maxWriteRate)
                    .setMaxWriteBytesPerSecond(size("--max-write-byte-rate", maxWriteByteRate))
                    .setMaxWatches(maxWatches)
                    .setMaxLeases(maxLeases);
            boolean limitsPrefix = !ofPrefix.getAllFields().isEmpty();
            boolean limitsRole = !ofRole.getAllFields().isEmpty();
            if (role.isEmpty() ? limitsRole : limitsPrefix) {
                throw badArguments(
                        "keys, bytes and history are limits of a prefix; rates, watches and leases need --role");
            }
            if (maxKeys < 0 || (!limitsPrefix && !limitsRole)) throw badArguments("quota set needs a positive limit");
            var request = QuotaSetRequest.newBuilder();
            if (role.isEmpty()) request.setQuota(ofPrefix.setPrefix(bytes(args.getFirst())));
            else request.setRoleQuota(ofRole.setRole(role));
            set(this, request, "set");
        }

        private static long size(String option, String text) {
            return SizeParser.parse(text)
                    .orElseThrow(() -> badArguments(option + " must be a size such as 5000, 50MB or 1GiB"));
        }
    }

    @Command(name = "list", description = "Lists the quotas with their usage.")
    static final class ListCommand extends ClientCommand {
        private static final String ROW = "%10s %10s %8s %8s %8s %11s  %s";
        private static final String ROLE_ROW = "%10s %10s %13s %8s %8s  %s";

        @Override
        protected void run() {
            requireArgs(0, 0, "quota list takes no arguments");
            requireFormat("simple", "json", "protobuf");
            var response = list(this);
            printFormatted(response, () -> printTable(response));
        }

        private void printTable(QuotaListResponse response) {
            println(String.format(ROW, "KEYS", "MAX KEYS", "SIZE", "MAX SIZE", "HISTORY", "MAX HISTORY", "PREFIX"));
            for (var usage : response.getQuotasList()) {
                var quota = usage.getQuota();
                println(String.format(
                        ROW,
                        usage.getKeys(),
                        limit(quota.getMaxKeys()),
                        ByteSizes.text(usage.getLiveBytes()),
                        sizeLimit(quota.getMaxBytes()),
                        ByteSizes.text(usage.getHistoryBytes()),
                        sizeLimit(usage.getHistoryLimitBytes()),
                        quota.getPrefix().isEmpty() ? "(all keys)" : GoText.printable(quota.getPrefix())));
            }
            if (response.getRoleQuotasCount() == 0) return;
            println("");
            println(String.format(ROLE_ROW, "REQUESTS/S", "WRITES/S", "WRITE BYTES/S", "WATCHES", "LEASES", "ROLE"));
            for (var quota : response.getRoleQuotasList()) {
                println(String.format(
                        ROLE_ROW,
                        limit(quota.getMaxRequestsPerSecond()),
                        limit(quota.getMaxWritesPerSecond()),
                        sizeLimit(quota.getMaxWriteBytesPerSecond()),
                        limit(quota.getMaxWatches()),
                        quota.getMaxLeases() == 0 ? "default" : quota.getMaxLeases(),
                        GoText.printable(quota.getRoleBytes())));
            }
        }

        private static String limit(long count) {
            return count == 0 ? "-" : Long.toString(count);
        }

        private static String sizeLimit(long bytes) {
            return bytes == 0 ? "-" : ByteSizes.text(bytes);
        }
    }

    @Command(
            name = "delete",
            customSynopsis = {"PREFIX", "--role ROLE"},
            description = "Removes a quota.")
    static final class Delete extends ClientCommand {
        @Option(names = "--role", description = "removes the quota of this role instead of a prefix")
        String role = "";

        @Override
        protected void run() {
            requireTarget(this, role, "delete");
            var request = QuotaSetRequest.newBuilder();
            if (!role.isEmpty()) {
                if (list(this).getRoleQuotasList().stream()
                        .noneMatch(quota -> quota.getRole().equals(role))) {
                    throw CommandException.error("no quota found for role " + GoText.quote(role));
                }
                set(this, request.setRoleQuota(RoleQuota.newBuilder().setRole(role)), "deleted");
                return;
            }
            var prefix = bytes(args.getFirst());
            if (list(this).getQuotasList().stream()
                    .noneMatch(usage -> usage.getQuota().getPrefix().equals(prefix))) {
                throw CommandException.error("no quota found for prefix " + GoText.quote(prefix));
            }
            set(this, request.setQuota(Quota.newBuilder().setPrefix(prefix)), "deleted");
        }
    }
}
