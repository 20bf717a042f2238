package io.actd.cli.actdutl;

import io.actd.extensions.api.tool.LocalCommand;
import io.actd.persistence.backend.Bucket;
import io.actd.protocol.ByteSizes;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "defrag",
        description = {
            "Returns the unused storage space of a stopped member to the file system.",
            "",
            "For a running member, use \"actdctl defrag\", which does not block clients."
        },
        footer = {"", "Example:", "  actdutl defrag --data-dir m1.etcd"})
final class OfflineDefragCommand extends LocalCommand {
    private static final byte[] FIRST = {};
    private static final byte[] LAST = new byte[32];

    static {
        Arrays.fill(LAST, (byte) 0xff);
    }

    @Option(names = "--data-dir", paramLabel = "DIR", required = true, description = "the actd data directory")
    @Nullable
    Path dataDir;

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "the WAL directory, if outside the data directory")
    @Nullable
    Path walDir;

    @Override
    protected void run() {
        var member = new StoppedMember(Objects.requireNonNull(dataDir), walDir);
        try (var backend = member.open(member.readWal())) {
            long before = backend.sizeBytes();
            backend.collectBlobs(true, () -> {});
            for (var bucket : Bucket.values()) backend.reclaim(bucket, FIRST, LAST);
            printError("defragmented " + dataDir + ": " + ByteSizes.text(before) + " before, now "
                    + ByteSizes.text(backend.sizeBytes()));
        }
    }
}
