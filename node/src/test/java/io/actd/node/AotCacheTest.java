package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launchers use the AOT cache only with the jars that it was created from. */
class AotCacheTest {
    @TempDir
    Path dist;

    private Path jar;

    @BeforeEach
    void createCache() throws Exception {
        jar = Files.createDirectory(dist.resolve("lib")).resolve("a.jar");
        write("old");
        assertEquals("no", fits());
        shell("aot_inputs \"$0\" >\"$0/aot-inputs\"");
        assertEquals("yes", fits());
    }

    @Test
    void jarSizeChanges_invalidatesCache() throws Exception {
        write("older");
        assertEquals("no", fits());
    }

    @Test
    void newerJar_invalidatesCache() throws Exception {
        Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(60)));
        assertEquals("no", fits());
    }

    @Test
    void jarRenamed_invalidatesCache() throws Exception {
        Files.move(jar, dist.resolve("lib/b.jar"));
        assertEquals("no", fits());
    }

    private void write(String content) throws IOException {
        Files.writeString(jar, content);
        Files.setLastModifiedTime(jar, FileTime.from(Instant.EPOCH));
    }

    private String fits() throws Exception {
        return shell("if aot_cache_is_valid \"$0\"; then echo yes; else echo no; fi");
    }

    private String shell(String command) throws Exception {
        var script = ". src/main/scripts/find-jdk.sh; " + command;
        var shell = new ProcessBuilder("sh", "-c", script, dist.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        var printed = new String(shell.getInputStream().readAllBytes()).strip();
        assertEquals(0, shell.waitFor());
        return printed;
    }
}
