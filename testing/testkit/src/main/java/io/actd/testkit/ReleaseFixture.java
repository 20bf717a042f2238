package io.actd.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The files that a release of actd has written. {@code testing/releases/make-fixture} describes them. */
public record ReleaseFixture(Path archive) {
    /** The password of root, and of the other users. */
    public static final String PASSWORD = "fixture";

    private static final String DIRECTORY = "testing/releases";

    /** Returns the fixtures of all releases. The working directory must be in the checkout. */
    public static List<ReleaseFixture> all() throws IOException {
        var directory = Stream.iterate(Path.of("").toAbsolutePath(), parent -> parent != null, Path::getParent)
                .map(parent -> parent.resolve(DIRECTORY))
                .filter(Files::isDirectory)
                .findFirst()
                .orElseThrow(() -> new IOException(DIRECTORY + " is not above the working directory"));
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".zip"))
                    .sorted()
                    .map(ReleaseFixture::new)
                    .toList();
        }
    }

    /** Unpacks the files into an empty directory. */
    public void unpack(Path directory) throws IOException {
        Archives.unzip(archive, "/", directory);
    }

    @Override
    public String toString() {
        return archive.getFileName().toString().replace(".zip", "");
    }
}
