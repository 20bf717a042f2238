package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandRunner;
import io.actd.cli.common.Table;
import io.actd.persistence.mvcc.MvccStore.HashResult;
import io.actd.persistence.mvcc.RevisionRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code hashkv}. Unlike etcdutl's, it does not modify the file (spec FM-78). */
@Command(
        name = "hashkv",
        description = "Prints the hash of the keys in a snapshot, to compare with \"etcdctl endpoint hashkv\".")
final class HashKvCommand implements Runnable {
    @ParentCommand
    @Nullable
    Actdutl tool;

    @Spec
    @Nullable
    CommandSpec spec;

    @Parameters(paramLabel = "FILE", arity = "0..*", description = "a snapshot, or member/snap/db of etcd")
    List<Path> files = List.of();

    @Option(names = "--rev", paramLabel = "REVISION", description = "the last revision to hash (default: the newest)")
    long revision;

    @Override
    public void run() {
        var file = OfflineSnapshotCommands.onlyFile("hashkv", files);
        var out = Objects.requireNonNull(spec).commandLine().getOut();
        try {
            out.print(text(hash(file), Objects.requireNonNull(tool).writeOut));
        } catch (IOException e) {
            throw CommandException.error(CommandRunner.reason(e));
        }
        out.flush();
    }

    private HashResult hash(Path path) throws IOException {
        try (var store = StoreFile.open(path)) {
            var compacted = new long[] {-1};
            store.file()
                    .read(
                            "meta",
                            (key, value) -> compacted[0] =
                                    Math.max(compacted[0], RevisionRecords.compactedRevision(key, value)));
            var result = RevisionRecords.hashKv(
                    records -> store.file().read("key", records::accept), compacted[0], revision);
            if (result.error() != null) {
                throw CommandException.error(result.error().text().replace("etcdserver: ", ""));
            }
            return result;
        }
    }

    private static String text(HashResult result, String format) {
        var hash = Integer.toUnsignedString(result.hash());
        long at = result.hashRevision();
        long compacted = result.compactRevision();
        return Actdutl.selectFormat(
                format,
                hash + ", " + at + ", " + compacted,
                "{\"hash\":" + hash + ",\"hashRevision\":" + at + ",\"compactRevision\":" + compacted + "}",
                "\"Hash\" : " + hash + "\n\"Hash revision\" : " + at + "\n\"Compact revision\" : " + compacted + "\n",
                new Table("hash", "hash revision", "compact revision")
                        .row(hash, "" + at, "" + compacted)
                        .toString());
    }
}
