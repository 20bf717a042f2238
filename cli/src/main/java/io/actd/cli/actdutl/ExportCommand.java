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
            "Makes a data directory of etcd 3.7 from that of a stopped member of actd, which stays as it is.",
            "",
            "The member stays who it is, with its cluster. Of a cluster stop and export every member, then start them all."
        },
        footer = {"", "Example:", "  actdutl export /var/lib/actd --data-dir /var/lib/etcd"})
final class ExportCommand implements Runnable {
    @Spec
    @Nullable
    CommandSpec spec;

    @Parameters(paramLabel = "DIR", description = "the data directory of actd")
    @Nullable
    Path from;

    @Option(names = "--data-dir", paramLabel = "NEW", description = "the directory to make (default DIR.etcd)")
    @Nullable
    Path dataDir;

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "where the log of actd lies, if elsewhere")
    @Nullable
    Path walDir;

    @Override
    public void run() {
        var actd = Objects.requireNonNull(from);
        var target = dataDir == null ? actd.resolveSibling(actd.getFileName() + ".etcd") : dataDir;
        try {
            long index = new Exporter(actd, walDir).into(target);
            var err = Objects.requireNonNull(spec).commandLine().getErr();
            err.println("exported " + actd + " to " + target + ", applied up to entry " + index);
            err.flush();
        } catch (IOException e) {
            throw CommandException.error(CommandRunner.reason(e));
        }
    }
}
