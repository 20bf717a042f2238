package io.actd.multijvm.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/** An earlier version of actd. {@code scripts/build-previous-version} builds it on first use, which takes minutes. */
public final class PreviousBuild {
    private static final int NO_SUCH_COMMIT = 3;
    private static @Nullable Path home;

    private PreviousBuild() {}

    /** The folder of the build; skips the test if this clone does not have the commit. */
    public static synchronized Path home() {
        if (home == null) home = build();
        return home;
    }

    private static Path build() {
        try {
            Process script = new ProcessBuilder("scripts/build-previous-version")
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String printed = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            int status = script.waitFor();
            Assumptions.assumeTrue(
                    status != NO_SUCH_COMMIT, "this clone lacks the previous release: git fetch --unshallow");
            if (status != 0) throw new IllegalStateException("scripts/build-previous-version exited with " + status);
            return Path.of(printed.strip());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
