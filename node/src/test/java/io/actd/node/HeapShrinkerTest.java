package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.PhantomReference;
import java.lang.ref.ReferenceQueue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeapShrinkerTest {

    @Test
    void serialCollector_collectsOldGenerationLongBeforeItIsFull(@TempDir Path dir) throws Exception {
        var output = dir.resolve("output");
        var process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-Xms12m",
                        "-Xmn8m",
                        "-Xmx192m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        PromotedGarbage.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertTrue(process.waitFor(2, TimeUnit.MINUTES), "the garbage was not collected");
            assertEquals(0, process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    /** Leaves garbage in the old generation, and exits when it has been collected. */
    static final class PromotedGarbage {
        public static void main(String[] args) throws InterruptedException {
            var collected = new ReferenceQueue<byte[]>();
            // Too large for a survivor space, so the first collection promotes it.
            var blocks = new ArrayList<>(List.of(new byte[2 << 20]));
            var oldest = new PhantomReference<>(blocks.getFirst(), collected);
            // Each block lives for longer than it takes to fill the young generation.
            for (int i = 0; i < 1024; i++) {
                blocks.add(new byte[64 << 10]);
                if (blocks.size() > 256) blocks.removeFirst();
            }
            HeapShrinker.start();
            while (!oldest.refersTo(null)) collected.remove();
        }
    }
}
