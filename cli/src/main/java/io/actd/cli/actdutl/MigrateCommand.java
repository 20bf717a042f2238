package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.LocalCommand;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code migrate}: exists for scripts that call it before they change the version of etcd (spec ctl.md §8). */
@Command(name = "migrate", description = "Has no effect: all versions of actd use the same storage format.")
final class MigrateCommand extends LocalCommand {
    /** The storage version that actd writes. */
    private static final String VERSION = "3.7";

    @Option(names = "--data-dir", paramLabel = "DIR", required = true, description = "the actd data directory")
    @Nullable
    Path dataDir;

    @Option(names = "--target-version", paramLabel = "X.Y", required = true, description = "the target storage version")
    String target = "";

    @Option(names = "--force", description = "has no effect")
    boolean force;

    @Override
    protected void run() {
        new StoppedMember(Objects.requireNonNull(dataDir), null).readWal();
        if (!target.matches("[0-9]+\\.[0-9]+")) {
            throw CommandException.error("wrong target version format, expected \"X.Y\", got \"" + target + "\"");
        }
        if (!target.equals(VERSION)) {
            throw CommandException.error(
                    "the files of actd are the same in all its versions, and etcd cannot read them: for etcd " + target
                            + " use \"actdutl export\", and then \"etcdutl migrate\"");
        }
        printError("storage version is up to date: " + VERSION);
    }
}
