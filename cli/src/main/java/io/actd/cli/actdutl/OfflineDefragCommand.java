package io.actd.cli.actdutl;

import io.actd.cli.common.ByteSizes;
import io.actd.persistence.backend.Bucket;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "defrag",
        description = {
            "Gives the space of deleted rows of a stopped member back to the file system.",
            "",
            "Of a running member \"actdctl defrag\" does the same, and clients need not wait."
        },
        footer = {"", "Example:", "  actdutl defrag --data-dir m1.etcd"})
final class OfflineDefragCommand implements Runnable {
    private static final byte[] FIRST = {};
    private static final byte[] LAST = new byte[32];

    static {
        Arrays.fill(LAST, (byte) 0xff);
    }

    @Spec
    @Nullable
    CommandSpec spec;

    @Option(names = "--data-dir", paramLabel = "DIR", required = true, description = "the data directory of actd")
    @Nullable
    Path dataDir;

    @Option(names = "--wal-dir", paramLabel = "DIR", description = "where the log lies, if elsewhere")
    @Nullable
    Path walDir;

    @Override
    public void run() {
        var member = new StoppedMember(Objects.requireNonNull(dataDir), walDir);
        try (var engine = member.open(member.log())) {
            long before = engine.sizeBytes();
            for (var bucket : Bucket.values()) engine.reclaim(bucket, FIRST, LAST);
            var err = Objects.requireNonNull(spec).commandLine().getErr();
            err.println("defragmented " + dataDir + ": " + ByteSizes.text(before) + " before, now "
                    + ByteSizes.text(engine.sizeBytes()));
            err.flush();
        }
    }
}
