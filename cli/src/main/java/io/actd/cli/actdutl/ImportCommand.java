package io.actd.cli.actdutl;

import io.actd.extensions.api.tool.LocalCommand;
import io.actd.extensions.api.tool.Table;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "import",
        description = {
            "Converts the data directory of an etcd member to a new one for actd. The source is not modified.",
            "",
            "It first prints the members of the cluster. The member and cluster IDs are preserved."
                    + " To migrate a cluster, import every member, then start them all."
                    + " etcd may keep running if there are no writes."
        },
        footer = {
            "",
            "Example:",
            "  actdutl import /var/lib/etcd --data-dir /var/lib/actd",
            "  actd --name m1 --data-dir /var/lib/actd ...      # plus etcd's other flags"
        })
final class ImportCommand extends LocalCommand {
    @Parameters(paramLabel = "DIR", description = "the etcd data directory")
    @Nullable
    Path from;

    @Option(names = "--data-dir", paramLabel = "NEW", description = "the data directory to create (default DIR.actd)")
    @Nullable
    Path dataDir;

    @Option(
            names = "--wal-dir",
            paramLabel = "DIR",
            description = "etcd's WAL directory, if outside its data directory")
    @Nullable
    Path walDir;

    @Override
    protected void run() throws IOException {
        var etcd = Objects.requireNonNull(from);
        var target = dataDir == null ? etcd.resolveSibling(etcd.getFileName() + ".actd") : dataDir;
        long index = new Importer(etcd, walDir).writeTo(target, this::printMembers, this::printWarning);
        printError("imported " + etcd + " to " + target + ", applied up to entry " + index);
    }

    private void printMembers(List<Member> members) {
        var table = new Table("id", "name", "peer addrs", "is learner");
        for (var member : members) {
            table.row(
                    MemberIds.hex(member.getID()),
                    member.getName(),
                    String.join(",", member.getPeerURLsList()),
                    String.valueOf(member.getIsLearner()));
        }
        print(table.toPlainString());
    }
}
