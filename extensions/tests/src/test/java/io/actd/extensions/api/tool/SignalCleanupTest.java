package io.actd.extensions.api.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.api.restore.DataDirBuilder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a restore has decrypted must not outlive a signal. */
@Tag("slow")
class SignalCleanupTest {
    /** Fills the two directories of a restore, and waits for its end. */
    static final class Restore {
        static void main(String[] args) throws IOException {
            var root = Path.of(args[0]);
            try (var temporary = new TempDirectory(root);
                    var target = DataDirBuilder.begin(root.resolve("data"), null)) {
                Files.writeString(temporary.path().resolve("snapshot"), "plain");
                Files.writeString(target.snapDir().resolve("store"), "plain");
                System.out.println("filled");
                System.in.readAllBytes();
            }
        }
    }

    @Test
    void sigterm_removesTheTemporaryAndThePartialDirectory(@TempDir Path root) throws Exception {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var builder = new ProcessBuilder(java, Restore.class.getName(), root.toString());
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        var process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try {
            assertEquals("filled", process.inputReader(StandardCharsets.UTF_8).readLine());
            process.toHandle().destroy(); // unlike Process.destroy, it leaves standard input open
            assertEquals(143, process.waitFor());
        } finally {
            process.destroyForcibly();
        }
        try (var left = Files.list(root)) {
            assertEquals(List.of(), left.toList());
        }
    }
}
