package io.actd.testkit;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;

/** The data directories of old etcd versions that {@code testing/old-etcd-fixtures} has written. */
public final class OldEtcd {
    private static final Path ARCHIVE = Path.of("../cli/src/test/resources/io/actd/cli/actdutl/old-etcd.zip");

    private OldEtcd() {}

    /** Creates {@code dataDir} from the fixture with this name, and returns it. For tests of a top-level module. */
    public static Path unpack(String name, Path dataDir) throws IOException {
        try (var archive = FileSystems.newFileSystem(ARCHIVE);
                var paths = Files.walk(archive.getPath(name))) {
            for (var path : paths.toList()) {
                Files.copy(
                        path,
                        dataDir.resolve(archive.getPath(name).relativize(path).toString()));
            }
        }
        return dataDir;
    }
}
