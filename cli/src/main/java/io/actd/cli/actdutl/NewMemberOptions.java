package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags of commands that make the first member of a new cluster (spec CT-30). */
final class NewMemberOptions {
    @Option(names = "--data-dir", paramLabel = "DIR", description = "the directory to make (default NAME.etcd)")
    @Nullable
    Path dataDir;

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "where the log is to lie, if elsewhere")
    @Nullable
    Path walDir;

    @Option(names = "--name", description = "name of this member (default ${DEFAULT-VALUE})")
    String name = "default";

    @Option(
            names = "--initial-cluster",
            paramLabel = "NAME=URL,...",
            description = "all members and their peer URLs (default ${DEFAULT-VALUE})")
    String initialCluster = "default=http://localhost:2380";

    @Option(names = "--initial-cluster-token", description = "token of the new cluster (default ${DEFAULT-VALUE})")
    String token = "etcd-cluster";

    @Option(
            names = "--initial-advertise-peer-urls",
            paramLabel = "URL,...",
            description = "peer URLs of this member (default ${DEFAULT-VALUE})")
    String peerUrls = "http://localhost:2380";

    @Option(
            names = "--bump-revision",
            paramLabel = "N",
            description = "adds N to the revision, so that no client meets a revision twice")
    long bumpRevision;

    @Option(
            names = "--mark-compacted",
            description = "ends the watches of clients that knew the old revisions; goes with --bump-revision")
    boolean markCompacted;

    /** Makes the member, and returns the text for the user. */
    String restore(Path snapshot, boolean check, Restorer.Later later) throws IOException {
        if (bumpRevision < 0) throw CommandException.error("--bump-revision must not be negative");
        if (markCompacted != bumpRevision > 0) {
            throw CommandException.badArguments("--mark-compacted required if --revision-bump > 0");
        }
        var founders = InitialMembers.of(name, initialCluster, token, peerUrls);
        var target = dataDir == null ? Path.of(name + ".etcd") : dataDir;
        long revision = new Restorer(snapshot, check, bumpRevision, founders, later).into(target, walDir);
        return "restored " + snapshot + " to " + target + ", revision " + revision + "; start it with --name " + name
                + " --data-dir " + target + (walDir == null ? "" : " --wal-dir " + walDir);
    }
}
