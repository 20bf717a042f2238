package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "export",
        description = {
            "Converts the data directory of a stopped actd member to a new one for etcd 3.7. The source is not modified.",
            "",
            "The member and cluster IDs are preserved. To migrate a cluster, stop and export every member, then start them all.",
            "Prefix quotas, request IDs and the times of revisions are not exported, because etcd cannot keep them."
        },
        footer = {"", "Example:", "  actdutl export /var/lib/actd --data-dir /var/lib/etcd"})
final class ExportCommand implements Runnable {
    @Spec
    @Nullable
    CommandSpec spec;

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
    public void run() {
        var actd = Objects.requireNonNull(from);
        var target = dataDir == null ? actd.resolveSibling(actd.getFileName() + ".etcd") : dataDir;
        try {
            var result = new Exporter(actd, walDir).writeTo(target);
            var err = Objects.requireNonNull(spec).commandLine().getErr();
            err.println("exported " + actd + " to " + target + ", applied up to entry " + result.index());
            result.omitted().forEach(what -> err.println("etcd cannot keep " + what));
            err.flush();
        } catch (IOException e) {
            throw CommandException.error(CommandRunner.reason(e));
        }
    }
}
