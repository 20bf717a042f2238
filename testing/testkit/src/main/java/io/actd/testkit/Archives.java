package io.actd.testkit;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;

/** Unpacks the archives of fixtures. */
final class Archives {
    private Archives() {}

    /** Copies the contents of a folder of a ZIP file into a directory, which is created if it is missing. */
    static void unzip(Path file, String folder, Path directory) throws IOException {
        try (var archive = FileSystems.newFileSystem(file);
                var paths = Files.walk(archive.getPath(folder))) {
            for (var path : paths.toList()) {
                var target = directory.resolve(
                        archive.getPath(folder).relativize(path).toString());
                if (Files.isDirectory(path)) Files.createDirectories(target);
                else Files.copy(path, target);
            }
        }
    }
}
