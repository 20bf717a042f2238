package io.actd.extensions.api.restore;

import io.actd.extensions.api.tool.CommandException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags of commands that restore a member of a new cluster (spec CT-30). */
public final class NewMemberOptions {
    @Option(names = "--data-dir", paramLabel = "DIR", description = "the data directory to create (default NAME.etcd)")
    @Nullable
    Path dataDir;

    @Option(
            names = "--wal-dir",
            paramLabel = "DIR",
            description = "the WAL directory to create, if outside the data directory")
    @Nullable
    Path walDir;

    @Option(names = "--name", description = "name of this member (default ${DEFAULT-VALUE})")
    public String name = "default";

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
            description = "0 keeps the revision, so that lost revisions are used again; more adds N to it. By default,"
                    + " the revision jumps when the cluster starts, and the history stays readable")
    @Nullable
    Long bumpRevision;

    @Option(
            names = "--mark-compacted",
            description = "compacts the history at the bumped revision; required with a positive --bump-revision")
    boolean markCompacted;

    /** Creates the member's data directory, and returns a message for the user that names the source. */
    public String restore(
            String source, Path snapshot, boolean check, Restorer.ChangeSource laterChanges, Consumer<String> warnings)
            throws IOException {
        var bump = bumpRevision == null ? OptionalLong.empty() : OptionalLong.of(bumpRevision);
        if (bump.orElse(0) < 0) throw CommandException.error("--bump-revision must not be negative");
        if (markCompacted != bump.orElse(0) > 0) {
            throw CommandException.badArguments("--mark-compacted required if --revision-bump > 0");
        }
        var initialMembers = InitialMembers.of(name, initialCluster, token, peerUrls);
        var target = dataDir == null ? Path.of(name + ".etcd") : dataDir;
        long revision = new Restorer(snapshot, check, new NewMember(initialMembers, bump), laterChanges)
                .writeTo(target, walDir, warnings);
        return "restored " + source + " to " + target + ", revision " + revision
                + (bump.isEmpty() ? ", which jumps when the cluster starts" : "") + "; start it with --name " + name
                + " --data-dir " + target + (walDir == null ? "" : " --wal-dir " + walDir);
    }
}
