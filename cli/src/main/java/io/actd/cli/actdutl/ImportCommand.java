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
        name = "import",
        description = {
            "Makes a data directory of actd from that of a member of etcd, which stays as it is.",
            "",
            "The member stays who it is, with its cluster. Of a cluster import every member, then start them all."
                    + " etcd may still run if nobody writes meanwhile."
        },
        footer = {
            "",
            "Example:",
            "  actdutl import /var/lib/etcd --data-dir /var/lib/actd",
            "  actd --name m1 --data-dir /var/lib/actd ...      # and the other flags etcd had"
        })
final class ImportCommand implements Runnable {
    @Spec
    @Nullable
    CommandSpec spec;

    @Parameters(paramLabel = "DIR", description = "the data directory of etcd")
    @Nullable
    Path from;

    @Option(names = "--data-dir", paramLabel = "NEW", description = "the directory to make (default DIR.actd)")
    @Nullable
    Path dataDir;

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "where etcd's log lies, if elsewhere")
    @Nullable
    Path walDir;

    @Override
    public void run() {
        var etcd = Objects.requireNonNull(from);
        var target = dataDir == null ? etcd.resolveSibling(etcd.getFileName() + ".actd") : dataDir;
        try {
            long index = new Importer(etcd, walDir).into(target);
            var err = Objects.requireNonNull(spec).commandLine().getErr();
            err.println("imported " + etcd + " to " + target + ", applied up to entry " + index);
            err.flush();
        } catch (IOException e) {
            throw CommandException.error(CommandRunner.reason(e));
        }
    }
}
