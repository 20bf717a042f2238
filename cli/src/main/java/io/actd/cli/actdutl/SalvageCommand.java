package io.actd.cli.actdutl;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.extensions.api.restore.InitialMembers;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.LocalCommand;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.api.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "salvage",
        description = {
            "Copies what is intact in a damaged data directory to a new one, and lists the lost keys.",
            "",
            "Use it if no other member has an intact copy. The member must be stopped, and its files are not modified."
                    + " The new directory starts a new cluster at a higher revision, without the history of the keys."
        },
        footer = {"", "Example:", "  actdutl salvage --data-dir m1.etcd --output-dir m1.salvaged >> lost-keys.txt"})
final class SalvageCommand extends LocalCommand implements Salvager.Report {
    @Option(names = "--data-dir", paramLabel = "OLD", description = "the damaged data directory (required)")
    @Nullable
    Path dataDir;

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "its WAL directory, if outside the data directory")
    @Nullable
    Path walDir;

    @Option(names = "--output-dir", paramLabel = "NEW", description = "the data directory to create (required)")
    @Nullable
    Path outputDir;

    @Option(
            names = "--output-wal-dir",
            paramLabel = "DIR",
            description = "the WAL directory to create, if outside the new data directory")
    @Nullable
    Path outputWalDir;

    @Option(names = "--name", description = "name of the new member (default: that of the old one)")
    @Nullable
    String name;

    @Option(
            names = "--initial-advertise-peer-urls",
            paramLabel = "URL,...",
            description = "peer URLs of the new member (default: those of the old one)")
    @Nullable
    String peerUrls;

    @Option(
            names = "--initial-cluster",
            paramLabel = "NAME=URL,...",
            description = "all members and their peer URLs (default: only this member)")
    @Nullable
    String initialCluster;

    @Option(names = "--initial-cluster-token", description = "token of the new cluster (default etcd-cluster)")
    @Nullable
    String token;

    @Option(
            names = "--bump-revision",
            paramLabel = "N",
            description = "adds N to the revision, instead of raising it as far as a restore does")
    @Nullable
    Long bumpRevision;

    @Option(
            names = "--allow-stale",
            description = "continues if the keys of lost changes are unknown, so that older values may reappear")
    boolean allowStale;

    @Option(
            names = "--keys-only",
            description = "continues if the users, roles and leases are lost, which turns authentication off")
    boolean keysOnly;

    private long lostKeys;
    private long uncertainKeys;

    @Override
    protected void run() throws IOException {
        if (dataDir == null || outputDir == null) {
            throw CommandException.badArguments("salvage requires --data-dir and --output-dir");
        }
        if (bumpRevision != null && bumpRevision <= 0) {
            throw CommandException.badArguments("--bump-revision must be positive");
        }
        if (!List.of("simple", "json").contains(format())) {
            throw new CommandException(CommandException.BAD_VALUE, "unsupported output format");
        }
        var source = new StoppedMember(dataDir, walDir);
        requireSeparate(source, outputDir);
        if (outputWalDir != null) requireSeparateWal(source, outputWalDir);
        if (!DamagedFiles.list(outputDir, ".*").isEmpty()) {
            throw CommandException.error("output-dir \"" + outputDir + "\" is not empty");
        }
        if (walDir == null && !Files.exists(source.wal())) {
            printWarning(source.wal() + " does not exist. If the member has a separate WAL directory, add --wal-dir");
        }

        var result = new Salvager(source, keysOnly, allowStale, bumpRevision, this)
                .writeTo(outputDir, outputWalDir, this::newMembers);
        var members = result.members().marker();
        printError("salvaged " + dataDir + " to " + outputDir + ", revision " + result.revision());
        printError("keys: " + result.keys() + " kept, " + lostKeys + " lost, " + uncertainKeys
                + " uncertain; authentication is " + (result.authEnabled() ? "on" : "off"));
        printError("start it with --name " + members.self() + " --initial-cluster " + members.initialCluster()
                + " --data-dir " + outputDir + (outputWalDir == null ? "" : " --wal-dir " + outputWalDir));
    }

    private static void requireSeparateWal(StoppedMember source, Path output) throws IOException {
        requireSeparate(source, output);
        if (real(output).resolveSibling(".").equals(real(source.wal()).resolveSibling("."))) {
            throw CommandException.error("the old and the new WAL need different parent directories,"
                    + " because each has its disk.json there");
        }
    }

    private static void requireSeparate(StoppedMember source, Path output) throws IOException {
        for (var old : List.of(real(source.dataDir()), real(source.wal()))) {
            // The temporary directory is deleted if it exists.
            if (real(output).startsWith(old)
                    || old.startsWith(
                            real(DataDirBuilder.tempPath(output.toAbsolutePath().normalize())))) {
                throw CommandException.error(
                        "creating " + output + " would modify " + old + ": choose another directory");
            }
        }
    }

    private static Path real(Path path) throws IOException {
        return path.toFile().getCanonicalFile().toPath();
    }

    private InitialMembers newMembers(List<Member> members, @Nullable WalMetadata owner) {
        var old = members.stream()
                .filter(member -> owner == null ? members.size() == 1 : member.getID() == owner.memberId())
                .findFirst()
                .orElse(Member.getDefaultInstance());
        var newName = Objects.requireNonNullElse(name, old.getName());
        var urls = Objects.requireNonNullElse(peerUrls, String.join(",", old.getPeerURLsList()));
        if (newName.isEmpty() || urls.isEmpty()) {
            throw CommandException.error(
                    "the record of this member is lost: add its --name and --initial-advertise-peer-urls");
        }
        // The old token is not stored, so the IDs could not be computed again.
        if (owner != null
                && members.equals(List.of(old))
                && name == null
                && peerUrls == null
                && initialCluster == null
                && token == null) {
            return new InitialMembers(
                    old.getID(),
                    owner.clusterId(),
                    List.of(old.toBuilder().clearClientURLs().build()));
        }
        var alone = newName + "=" + urls.replace(",", "," + newName + "=");
        return InitialMembers.of(
                newName,
                Objects.requireNonNullElse(initialCluster, alone),
                Objects.requireNonNullElse(token, "etcd-cluster"),
                urls);
    }

    @Override
    public void onLost(ByteString key) {
        lostKeys++;
        printKey("lost", key);
    }

    @Override
    public void onUncertain(ByteString key) {
        uncertainKeys++;
        printKey("uncertain", key);
    }

    @Override
    public void onWarning(String text) {
        printWarning(text);
    }

    private void printKey(String state, ByteString key) {
        if (format().equals("json")) {
            print("{\"state\":\"" + state + "\",\"key\":\""
                    + Base64.getEncoder().encodeToString(key.toByteArray()) + "\"}\n");
        } else {
            print(state + " " + TextFormat.escapeBytes(key) + "\n");
        }
    }
}
