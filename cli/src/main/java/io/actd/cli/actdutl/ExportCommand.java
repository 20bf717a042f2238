package io.actd.cli.actdutl;

import io.actd.extensions.api.tool.LocalCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "export",
        description = {
            "Converts the data directory of a stopped actd member to a new"
                    + " one for etcd 3.7. The source is not modified.",
            "",
            "The member and cluster IDs are preserved. To migrate a cluster, stop"
                    + " and export every member, then start them all.",
            "Prefix quotas, request IDs and the times of revisions are not exported, because etcd cannot keep them."
        },
        footer = {"", "Example:", "  actdutl export /var/lib/actd --data-dir /var/lib/etcd"})
final class ExportCommand extends LocalCommand {
    @Parameters(paramLabel = "DIR", description = "the actd data directory")
    @Nullable
    Path from;

    @Option(names = "--data-dir", paramLabel = "NEW", description = "the data directory to create (default DIR.etcd)")
    @Nullable
    Path dataDir;

    @Option(
            names = "--wal-dir",
            paramLabel = "DIR",
            description = "actd's WAL directory, if outside its data directory")
    @Nullable
    Path walDir;

    @Override
    protected void run() throws IOException {
        var actd = Objects.requireNonNull(from);
        var target = dataDir == null ? actd.resolveSibling(actd.getFileName() + ".etcd") : dataDir;
        var result = new Exporter(actd, walDir).writeTo(target);
        printError("exported " + actd + " to " + target + ", applied up to entry " + result.index());
        result.omitted().forEach(what -> printError("etcd cannot keep " + what));
    }
}
