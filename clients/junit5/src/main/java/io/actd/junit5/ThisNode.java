package io.actd.junit5;

import io.actd.testkit.Polling;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * For the code that runs in an {@link ActdNode}. In any other JVM, the methods throw an {@link IllegalStateException}.
 */
public final class ThisNode {
    static final String NAME_PROPERTY = "actd-test-node";
    static final String BARRIERS_PROPERTY = "actd-test-barriers";
    private static final String FILE_PREFIX = "at-";

    /** The test has the timeout, and kills the node when it ends. */
    private static final Duration WITHOUT_LIMIT = Duration.ofDays(365);

    private ThisNode() {}

    /** The name that the test has given this node. */
    public static String name() {
        return property(NAME_PROPERTY);
    }

    /**
     * Blocks until the test and the other nodes have {@linkplain TestConductor#enterBarrier entered} this barrier. Only
     * one thread of a node may wait at each barrier.
     */
    public static void enterBarrier(String barrier) {
        var file = barrierFile(Path.of(property(BARRIERS_PROPERTY)), barrier);
        try {
            Files.createFile(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Polling.await(
                "the barrier " + barrier, WITHOUT_LIMIT, () -> Optional.of(file).filter(Files::notExists));
    }

    /** A node creates this file and waits until the test deletes it. No fault of a link affects a file. */
    static Path barrierFile(Path dir, String barrier) {
        return dir.resolve(FILE_PREFIX + URLEncoder.encode(barrier, StandardCharsets.UTF_8));
    }

    /** The names of the barriers that have their file in this directory. */
    static List<String> enteredBarriers(Path dir) {
        try (var files = Files.list(dir)) {
            return files.map(file -> file.getFileName().toString().substring(FILE_PREFIX.length()))
                    .map(name -> URLDecoder.decode(name, StandardCharsets.UTF_8))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String property(String name) {
        var value = System.getProperty(name);
        if (value == null) throw new IllegalStateException("this JVM was not started by a TestConductor");
        return value;
    }
}
