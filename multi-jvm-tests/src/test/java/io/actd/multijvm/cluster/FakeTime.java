package io.actd.multijvm.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Shifts the wall clock of one process with libfaketime. Its monotonic clock stays correct.
 *
 * @param offset the file from which the process reads its clock offset
 */
record FakeTime(Path offset) {
    private static final Path LIBRARIES = Path.of("/usr/lib");
    private static final String LIBRARY = "faketime/libfaketime.so.1";

    FakeTime {
        jump(offset, Duration.ZERO);
    }

    /** Whether the library is installed. */
    static boolean isPossible() {
        return library().isPresent();
    }

    private static Optional<Path> library() {
        try (Stream<Path> directories = Files.list(LIBRARIES)) {
            return Stream.concat(Stream.of(LIBRARIES), directories)
                    .map(directory -> directory.resolve(LIBRARY))
                    .filter(Files::exists)
                    .findFirst();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sets the clock off by this much. The process notices when it next reads the file. */
    void jump(Duration by) {
        jump(offset, by);
    }

    private static void jump(Path offset, Duration by) {
        try {
            Path whole = Files.writeString(offset.resolveSibling("offset.new"), "%+d".formatted(by.toSeconds()));
            Files.move(whole, offset, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * The environment variables that the process needs. With the "monotonic fix" of libfaketime 0.9.10, the JVM's timed
     * waits return at once, so that its idle threads use all cores.
     */
    Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD", library().orElseThrow().toString(),
                "FAKETIME_TIMESTAMP_FILE", offset.toString(),
                "FAKETIME_CACHE_DURATION", "1",
                "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                "FAKETIME_FORCE_MONOTONIC_FIX", "0",
                "DONT_FAKE_MONOTONIC", "1");
    }
}
