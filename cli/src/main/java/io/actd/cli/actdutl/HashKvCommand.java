package io.actd.cli.actdutl;

import io.actd.cli.common.CommandException;
import io.actd.cli.common.LocalCommand;
import io.actd.cli.common.Table;
import io.actd.persistence.mvcc.MvccStore.HashResult;
import io.actd.persistence.mvcc.RevisionRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code hashkv}. Unlike etcdutl's, it does not modify the file (spec FM-78). */
@Command(
        name = "hashkv",
        description = "Prints the hash of the keys in a snapshot, to compare with \"etcdctl endpoint hashkv\".")
final class HashKvCommand extends LocalCommand {
    @Parameters(paramLabel = "FILE", arity = "0..*", description = "a snapshot, or member/snap/db of etcd")
    List<Path> files = List.of();

    @Option(names = "--rev", paramLabel = "REVISION", description = "the last revision to hash (default: the newest)")
    long revision;

    @Override
    protected void run() throws IOException {
        var file = OfflineSnapshotCommands.onlyFile("hashkv", files);
        print(text(hash(file), format()));
    }

    private HashResult hash(Path path) throws IOException {
        try (var store = StoreFile.open(path)) {
            var result = RevisionRecords.hashKv(
                    records -> store.readBucket("key", records::accept), store.compactedRevision(), revision);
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
