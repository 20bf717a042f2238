package io.actd.testkit;

import java.io.IOException;
import java.nio.file.Path;

/** The data directories of old etcd versions that {@code testing/old-etcd-fixtures} has written. */
public final class OldEtcd {
    private static final Path ARCHIVE = Path.of("../cli/src/test/resources/io/actd/cli/actdutl/old-etcd.zip");

    private OldEtcd() {}

    /** Creates {@code dataDir} from the fixture with this name, and returns it. For tests of a top-level module. */
    public static Path unpack(String name, Path dataDir) throws IOException {
        Archives.unzip(ARCHIVE, name, dataDir);
        return dataDir;
    }
}
