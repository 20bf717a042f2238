package io.actd.multijvm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the README's commands in the checkout. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class ReadmeIT {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    @TempDir
    Path directory;

    private ReadmeShell shell;

    @BeforeEach
    void startShell() throws IOException {
        shell = new ReadmeShell(ROOT.resolve("README.md"), directory, List.of("sh"));
        Files.createSymbolicLink(directory.resolve("bin"), ROOT.resolve("bin"));
    }

    @AfterEach
    void stopProcesses() throws IOException {
        if (shell == null) return;
        shell.close();
        Files.delete(directory.resolve("bin"));
    }

    @Test
    void memberSection_works() throws IOException {
        shell.runMemberAndConsole();
    }

    @Test
    void clusterSection_works() throws IOException {
        shell.runCluster();
    }
}
